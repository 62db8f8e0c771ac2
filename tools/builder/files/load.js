
// Appended to wasm-bindgen's glue code and the hooks of start.js. Trunk generates its own loader instead.
// Uncompressed size of the WebAssembly module in bytes; a host may send it compressed.
const total = @BYTES@;
// Size of the module's second file in bytes; 0 if the module is not split.
const restBytes = @REST@;
const { onProgress, onFailure } = hooks();

let current = 0;
const reportProgress = async (response) => {
  const reader = response.body.getReader();
  for (let part; !(part = await reader.read()).done; ) {
    current += part.value.length;
    onProgress({ current, total });
  }
};

// Returns the response, and a promise that resolves when the download ends. The response's reader reports errors.
const download = async (name) => {
  const response = await fetch(new URL(name, import.meta.url));
  if (!response.ok) throw `${name}: the host responded with ${response.status}`;
  return { response, ended: reportProgress(response.clone()).catch(() => {}) };
};

const compileRest = async () => {
  const name = "split_rest.wasm";
  const bytes = await (await download(name)).response.arrayBuffer();
  // Only the length is checked: with an integrity hash, `fetch` would report no progress.
  if (bytes.byteLength !== restBytes) throw `${name}: it is cut, or of another build`;
  return WebAssembly.compile(bytes);
};

const first = download("page_bg.wasm");
// The first file is enough to show a link's result, so for a link it gets the whole bandwidth.
const isLink = /^#\/(link|compare\/.*[?&]from=\d+\.)/.test(location.hash);
const restMayStart = isLink ? first.then(({ ended }) => ended) : Promise.resolve();
const rest = restBytes && restMayStart.then(compileRest);

try {
  // Compile the module while it downloads.
  await __wbg_init({ module_or_path: (await first).response });
} catch (error) {
  onFailure(error);
}
