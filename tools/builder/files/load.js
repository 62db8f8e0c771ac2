
// Appended to wasm-bindgen's glue code and the hooks of start.js. Trunk generates its own loader instead.
// The uncompressed size of each file of the WebAssembly module in bytes; a host may send them compressed.
const sizes = @SIZES@;
const [FIRST, RESULTS] = ["page_bg.wasm", "split_results.wasm"];
// The form does not wait for the code that shows results.
const isForm = /^(#\/?(\?.*)?)?$/.test(location.hash);
const awaited = Object.keys(sizes).filter((name) => name !== RESULTS || !isForm);
const total = awaited.reduce((sum, name) => sum + sizes[name], 0);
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

const first = download(FIRST);
// The first file is enough to show a link's result. The others then follow one at a time, because parallel downloads
// would take bandwidth and CPU time from the first chart.
const isLink = /^#\/(link|compare\/.*[?&]from=\d+\.)/.test(location.hash);
let nextMayStart = isLink ? first.then(({ ended }) => ended) : Promise.resolve();

const compile = async (name) => {
  const received = nextMayStart.then(() => download(name)).then(({ response }) => response.arrayBuffer());
  if (isLink) nextMayStart = received.catch(() => {});
  const bytes = await received;
  // Only the length is checked: with an integrity hash, `fetch` would report no progress.
  if (bytes.byteLength !== sizes[name]) throw `${name}: it is cut, or of another build`;
  return WebAssembly.compile(bytes);
};

const restNames = awaited.filter((name) => name !== FIRST && name !== RESULTS);
const rest = Promise.all(restNames.map(compile));
const early = awaited.includes(RESULTS) ? [compile(RESULTS)] : [];
const takeResults = () => early.pop() ?? compile(RESULTS);

try {
  // Compile the module while it downloads.
  await __wbg_init({ module_or_path: (await first).response });
} catch (error) {
  onFailure(error);
}
