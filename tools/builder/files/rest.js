// The WebAssembly module calls this to load its second file. `rest` is defined in load.js, `wasm` in the glue code.
export async function __wasm_split_load_rest(callback, data) {
  try {
    await WebAssembly.instantiate(await rest, { __wasm_split: wasm });
  } catch (error) {
    return onFailure(error);
  }
  wasm.__indirect_function_table.get(callback)(data, true);
}
