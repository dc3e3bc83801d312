/**
 * Node's http, like `import http from 'node:http'`, but without loading Node's own undici: an import statement
 * evaluates all of the module's exports, including WebSocket, which adds 50 ms to every command's start.
 */
export default process.getBuiltinModule("node:http");
