// Starts the worker. The first message brings the address of its glue code, and its program,
// which the page has compiled once for all workers.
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
