
// Above are wasm-bindgen's glue code and the hooks of start.js. Trunk has a module of its own for what follows.
// The size of the program as it is unpacked; a host may send it compressed.
const total = @BYTES@;
// The size of the program's second file; 0 if the program is not split.
const restBytes = @REST@;
const { onProgress, onFailure } = hooks();

let current = 0;
const count = async (answer) => {
  const reader = answer.body.getReader();
  for (let part; !(part = await reader.read()).done; ) {
    current += part.value.length;
    onProgress({ current, total });
  }
};

// Returns the answer, and a promise of the download's end. Whatever reads the answer reports errors.
const download = async (name) => {
  const answer = await fetch(new URL(name, import.meta.url));
  if (!answer.ok) throw `${name}: the host answered ${answer.status}`;
  return { answer, ended: count(answer.clone()).catch(() => {}) };
};

const compileRest = async () => {
  const name = "split_rest.wasm";
  const bytes = await (await download(name)).answer.arrayBuffer();
  // With a digest, `fetch` would report no progress.
  if (bytes.byteLength !== restBytes) throw `${name}: it is cut, or of another build`;
  return WebAssembly.compile(bytes);
};

const first = download("page_bg.wasm");
// The first file can show a link's result, so it gets the whole bandwidth then.
const turn = location.hash.startsWith("#/link") ? first.then(({ ended }) => ended) : Promise.resolve();
const rest = restBytes && turn.then(compileRest);

try {
  // The program is compiled while it arrives.
  await __wbg_init({ module_or_path: (await first).answer });
} catch (error) {
  onFailure(error);
}
