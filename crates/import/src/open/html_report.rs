//! Extracts the files that are embedded in fwit's HTML report.

use base64::Engine as _;
use base64::engine::general_purpose::STANDARD as BASE64;
use fwit_run_file::gzip;

use crate::error::ImportError;
use crate::importer::MAX_RUNS_PER_FILE;
use crate::input::MAX_TEXT_BYTES;

pub(super) fn is_fwit_html_report(start: &[u8]) -> bool {
    let head = String::from_utf8_lossy(start);
    head.starts_with("<!doctype html>") && head.contains("name=\"generator\" content=\"fwit ")
}

/// Extracts the run and experiment files that are embedded in an HTML report.
pub(super) fn extract_files_from_report(report: &[u8]) -> Result<Vec<Vec<u8>>, ImportError> {
    let text = String::from_utf8_lossy(report);
    let mut files = Vec::new();
    let mut bytes_left = MAX_TEXT_BYTES as usize;
    for template in text.split("<template id=\"fwit-run").skip(1).take(MAX_RUNS_PER_FILE + 1) {
        let location = format!("its run {}", files.len() + 1);
        let broken = |reason: String| ImportError::malformed("fwit report", &location, reason);
        let data = template.split_once('>').and_then(|(_, rest)| rest.split_once("</template>"));
        let (data, _) = data.ok_or_else(|| broken("the file is truncated".into()))?;
        let packed = BASE64.decode(data.trim()).map_err(|error| broken(error.to_string()))?;
        let file = gzip::decompress_gzip(&packed, bytes_left)
            .map_err(|error| broken(error.to_string()))?;
        bytes_left = bytes_left.saturating_sub(file.len());
        files.push(file);
    }
    if files.is_empty() {
        return Err(ImportError::Unsupported(
            "This report has no run in it: it is truncated, or an earlier release wrote it. Open the runs' own files.".into(),
        ));
    }
    if !text.contains("</html>") {
        return Err(ImportError::malformed("fwit report", "its end", "the file is truncated"));
    }
    Ok(files)
}
