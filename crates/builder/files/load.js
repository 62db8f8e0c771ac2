
// Above are wasm-bindgen's glue code and the hooks of start.js. Trunk has a module of its own for what follows.
// The size of the program as it is unpacked; a host may send it compressed.
const total = @BYTES@;
// The digest of the program's second file; empty if the program is not split.
const restDigest = "@REST@";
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
  if (!answer.ok) throw new Error(`${name}: ${answer.status}`);
  return { answer, ended: count(answer.clone()).catch(() => {}) };
};

const compileRest = async () => {
  const name = "split_rest.wasm";
  const href = new URL(name, import.meta.url);
  // The link checks the digest. With a digest, `fetch` would report no progress.
  const link = { rel: "preload", as: "fetch", crossOrigin: "anonymous", integrity: restDigest, href };
  document.head.append(Object.assign(document.createElement("link"), link));
  const { answer } = await download(name);
  const bytes = await answer.arrayBuffer();
  return WebAssembly.compile(bytes);
};

const first = download("page_bg.wasm");
// The first file can show a link's result, so it gets the whole bandwidth then.
const turn = location.hash.startsWith("#/link") ? first.then(({ ended }) => ended) : Promise.resolve();
const rest = restDigest && turn.then(compileRest);

try {
  // The program is compiled while it arrives.
  await __wbg_init({ module_or_path: (await first).answer });
} catch (error) {
  onFailure(error);
}
