import { identify, type Finding, type Seen } from "../risk.ts";

export function dataStoresInOneZone({ snapshot }: Seen): Finding[] {
  return (snapshot.dataStores ?? []).flatMap(({ type, name, zones }): Finding[] => {
    const [zone] = zones;
    if (zone === undefined || zones.length > 1) return [];
    return [
      {
        ...identify("single-zone", `${type}/${name}`, name),
        lostZone: zone,
        severity: type === "database" ? "high" : "medium",
        ...(type === "database" && { service: `${type}/${name}` }),
        part: "databases",
        says: `${type} ${name} goes down if ${zone} is lost`,
        evidence: [{ object: `${type} ${name}`, field: "zone of all its instances", value: zone }],
        leads: "It has nothing to fail over to, so whatever needs it fails until it is rebuilt or the zone returns.",
        fix: "Turn on Multi-AZ, or add a replica in another zone.",
      },
    ];
  });
}
