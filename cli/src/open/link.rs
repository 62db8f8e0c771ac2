//! Builds the link that opens served files in the page.

use std::path::PathBuf;

use fwit_view_model::page::route::Route;

/// The URL fragment that opens the files.
pub fn url_fragment_for_files(files: &[PathBuf]) -> String {
    // The page groups runs by the folders that differ.
    let common = files
        .iter()
        .take(1)
        .flat_map(|first| first.ancestors().skip(1))
        .find(|folder| files.iter().all(|path| path.starts_with(folder)));
    let name = |path: &PathBuf| {
        let name = common
            .and_then(|folder| path.strip_prefix(folder).ok())
            .unwrap_or(path)
            .to_string_lossy();
        // Escaped for a path. The route escapes the characters that have a meaning in the link.
        name.replace('%', "%25").replace('?', "%3F").replace('#', "%23").replace(['/', '\\'], "%2F")
    };
    let runs = files.iter().enumerate().map(|(i, path)| format!("./files/{i}/{}", name(path)));
    Route::Open { runs: runs.collect(), titles: Vec::new() }.to_string()
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn link_escapes_special_characters_in_file_names() {
        let link = url_fragment_for_files(&["a/run 1.json".into(), "b/50%#?.gz".into()]);
        let Route::Open { runs, .. } = Route::parse(&link) else { panic!("{link}") };
        assert_eq!(runs, ["./files/0/a%2Frun 1.json", "./files/1/b%2F50%25%23%3F.gz"]);
    }
}
