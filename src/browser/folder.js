// Lists dropped files, including those in dropped folders. The entries must be taken during the drop event; the files
// are read from them later. Each file is returned as [path, File].

export function entriesOf(transfer) {
  const items = Array.from(transfer.items ?? []).filter((item) => item.kind === "file");
  const entries = items.map((item) => item.webkitGetAsEntry?.() ?? item.getAsFile());
  return entries.length > 0 ? entries.filter((entry) => entry) : Array.from(transfer.files ?? []);
}

export async function filesOf(entries, maxFiles) {
  const found = [];
  const visit = async (entry, path) => {
    // Skip hidden files of the operating system and of version control.
    if (found.length >= maxFiles || entry.name.startsWith(".")) return;
    if (entry instanceof File) {
      found.push([entry.name, entry]);
    } else if (entry.isFile) {
      const file = await new Promise((done) => entry.file(done, () => done(null)));
      if (file) found.push([path + file.name, file]);
    } else if (entry.isDirectory) {
      const reader = entry.createReader();
      for (;;) {
        const batch = await new Promise((done) => reader.readEntries(done, () => done([])));
        if (batch.length === 0) break;
        for (const child of batch) await visit(child, path + entry.name + "/");
      }
    }
  };
  for (const entry of entries) await visit(entry, "");
  return found;
}
