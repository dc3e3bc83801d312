// Mocha passes unhandled rejections back to the process, where they would be lost. Rethrown, they fail the current
// test.
process.on("unhandledRejection", (reason) => {
  throw reason instanceof Error
    ? reason
    : new Error(`a promise was rejected with ${String(reason)}, and nobody waits for it`);
});
