// Trunk calls this module's function when it loads the WebAssembly module. Progress and errors are shown
// in the static frame of index.html.
export default () => ({
  onProgress: ({ current, total }) => {
    const progress = document.querySelector("#start progress");
    if (progress) progress.value = current / total;
  },
  onFailure: cannotLoad,
});
