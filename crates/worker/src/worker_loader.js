// Starts the worker. The first message has the URL of its glue code and its WebAssembly module,
// which the page compiles once for all workers.
onmessage = async ({ data: [glue, program] }) => {
  onmessage = null;
  try {
    const { default: start } = await import(glue);
    await start({ module_or_path: program });
  } catch (error) {
    // Becomes the worker's "error" event, which the page gets; a rejected promise would not.
    setTimeout(() => { throw error; });
  }
};
