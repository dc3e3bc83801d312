import type { Cell, Forecast, ServiceForecast } from "../../runner/forecast/index.ts";
import { backText, cellText, daemonName } from "./words.ts";

/** A cell of the what-if table: one failure and one service. */
export interface Told {
  readonly state: Cell["state"];
  readonly text: string;
  /** Why, and what happens next. */
  readonly says?: string | undefined;
  /** The names of what is lost, where the column doesn't name it. */
  readonly lost?: readonly string[];
}

export interface Failure {
  readonly title: string;
  of(service: ServiceForecast): Told;
}

/** Most relevant first. */
export function failuresOf({ zones, roles, services, controlPlane, mesh }: Forecast): Failure[] {
  return [
    {
      title: "one machine lost",
      of: (service) => (service.worst ? told(service.worst, service.wants, true) : nowhere(service)),
    },
    ...zones.map((zone, index): Failure => ({
      title: `${zone} lost`,
      of: ({ zones: cells, wants }) => told(cells[index]!, wants),
    })),
    ...(controlPlane ? [{ title: "control plane lost", of: toldOfApi }] : []),
    ...(mesh ? [{ title: `${daemonName(mesh)} lost on one node`, of: toldOfMesh }] : []),
    ...roles.flatMap((role, index): Failure[] => {
      // If all machines have the same role, the column adds nothing.
      const isNew = services.some(
        ({ worst, roles: cells }) => worst?.state !== cells[index]!.state || worst.left !== cells[index]!.left,
      );
      return isNew
        ? [{ title: `one ${role} machine lost`, of: ({ roles: cells, wants }) => told(cells[index]!, wants, true) }]
        : [];
    }),
  ];
}

function told(cell: Cell, wants: number, isNamed = false): Told {
  const { state, things, why } = cell;
  return {
    state,
    text: cellText(cell, wants),
    says: state === "down" ? backText(cell) : why,
    ...(isNamed && state !== "fine" ? { lost: things.map(({ name }) => name) } : {}),
  };
}

/** What keeps running without an API server, when nothing can be replaced. */
function toldOfApi({ withoutApi, wants }: ServiceForecast): Told {
  const cell = withoutApi!;
  return { ...told(cell, wants), ...(cell.frozen && { text: `runs ${cell.left}/${wants}` }) };
}

function toldOfMesh({ withoutMesh, wants }: ServiceForecast): Told {
  const { state, on, why, cutOff } = withoutMesh!;
  const text = cutOff ? "cut off" : cellText(withoutMesh!, wants);
  return { state, text, says: why, ...(on === undefined ? {} : { lost: [on] }) };
}

/** For a service that runs on no machine. */
function nowhere({ unknown }: ServiceForecast): Told {
  return unknown === undefined ? { state: "down", text: "down" } : { state: "unknown", text: "?", says: unknown };
}
