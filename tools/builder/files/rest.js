// The WebAssembly module calls these to load its further files. `rest` and `takeResults` are defined in load.js,
// `wasm` in the glue code.
export async function __wasm_split_load_rest(callback, data) {
  try {
    for (const module of await rest) await WebAssembly.instantiate(module, { __wasm_split: wasm });
  } catch (error) {
    return onFailure(error);
  }
  wasm.__indirect_function_table.get(callback)(data, true);
}

// The page reports a failure, and may call this again.
export async function __wasm_split_load_results(callback, data) {
  const instance = takeResults().then((module) => WebAssembly.instantiate(module, { __wasm_split: wasm }));
  const isLoaded = await instance.then(() => true, () => false);
  wasm.__indirect_function_table.get(callback)(data, isLoaded);
}
