//! Keeps a request's private data out of the texts of its response.

use fwit_plan::secret::SecretMask;

use super::{MAX_MASKED_VALUE_BYTES, RequestValues};

/// Maximum number of a request's cells that are masked in its error. Those of its headers and its
/// path come first.
const MAX_MASKED_CELLS: usize = 256;

impl RequestValues<'_> {
    /// Masks the cells of a client's login or setup in all later responses too.
    pub fn keep_cells_secret(&self) {
        let cells = self.cells.borrow();
        for cell in cells.iter().take(MAX_MASKED_CELLS).filter(|_| self.identity.client.is_some()) {
            let cell = &cell[..cell.floor_char_boundary(MAX_MASKED_VALUE_BYTES)];
            self.session.add_secret(self.identity, &format!("cell {cell}"), cell);
        }
    }

    /// The request's cells, files and captured values. Any of them may be a secret.
    pub fn private_texts(&self) -> Vec<String> {
        let item = self.item.as_ref().map(|item| item.borrow());
        let setup = self.session.setup.values();
        let of_client = self.identity.values();
        let of_pass = self.pass_values();
        let captured = item
            .iter()
            .flat_map(|item| &item.captured)
            .map(|(_, value)| value.as_str())
            .chain(setup.all())
            .chain(of_client.all())
            .chain(of_pass.iter().map(|(_, value)| value.as_str()));
        let cells = self.cells.borrow();
        let files = self.files.borrow();
        let files = files.iter().filter_map(|bytes| {
            Some(bytes.get(..MAX_MASKED_VALUE_BYTES).unwrap_or(bytes).utf8_chunks().next()?.valid())
        });
        let data = cells.iter().copied().chain(files.clone()).chain(files.flat_map(str::lines));
        let data = data
            .take(MAX_MASKED_CELLS)
            .map(|value| &value[..value.floor_char_boundary(MAX_MASKED_VALUE_BYTES)]);
        data.chain(captured).map(String::from).collect()
    }

    /// Removes the session's secrets and the request's private texts from a text of the response.
    pub fn mask(&self, text: &str) -> String {
        let private = SecretMask::new(self.private_texts().iter().map(String::as_str));
        self.session.mask_with(&private, text)
    }
}
