import assert from "node:assert/strict";
import { createRequire } from "node:module";
import { dirname, join } from "node:path";
import { etcdMessages } from "../../scripts/build/packages.ts";

type Messages = Readonly<Record<string, object>>;
interface Loader {
  fromJSON(messages: object, options: object): Messages;
  loadSync(file: string, options: object): Messages;
}

describe("etcd's protobuf messages in the package", () => {
  it("match those that etcd3 loads from files in a checkout", () => {
    const library = createRequire(import.meta.url).resolve("etcd3");
    const loader = createRequire(library)("@grpc/proto-loader") as Loader;
    const file = join(dirname(library), "../proto/rpc.proto");
    const options = { keepCase: true, longs: String, enums: String, defaults: true, oneofs: true };
    const told = (messages: Messages): string =>
      JSON.stringify(messages, (key, value: unknown) => (key === "fileDescriptorProtos" ? undefined : value));
    const own = loader.fromJSON(etcdMessages(file), options);
    assert.match(told(own), /mod_revision/);
    assert.equal(told(own), told(loader.loadSync(file, options)));
  });
});
