//! Links a request to its trace in a trace viewer.

/// W3C Trace Context has 16 bytes in hexadecimal.
const TRACE_ID_CHARS: usize = 32;

/// The trace ID in a request's ID: the whole of it, or a part of a `traceparent`.
pub fn extract_trace_id(request_id: &str) -> Option<&str> {
    let trace = request_id.split('-').find(|part| part.len() == TRACE_ID_CHARS)?;
    trace.bytes().all(|byte| byte.is_ascii_hexdigit()).then_some(trace)
}

/// The address of a trace. `None` unless the viewer's address is http or https and contains
/// `{trace_id}`.
pub fn trace_viewer_url(url_template: &str, request_id: &str) -> Option<String> {
    let url_template = url_template.trim();
    let is_web = ["http://", "https://"].iter().any(|scheme| url_template.starts_with(scheme));
    // Hexadecimal digits need no encoding in an address.
    (is_web && url_template.contains("{trace_id}")).then(|| {
        extract_trace_id(request_id).map(|trace| url_template.replace("{trace_id}", trace))
    })?
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn links_only_valid_trace_ids() {
        let id = "0af7651916cd43dd8448eb211c80319c";
        let viewer = "https://traces.example/{trace_id}";
        let link = Some(format!("https://traces.example/{id}"));
        assert_eq!(trace_viewer_url(viewer, id), link);
        assert_eq!(trace_viewer_url(viewer, &format!("00-{id}-b7ad6b7169203331-01")), link);
        for (viewer, id) in [
            (viewer, "req-7"),
            (viewer, "../../../../../../../../../../../"),
            ("https://traces.example/", id),
            ("javascript:alert('{trace_id}')", id),
        ] {
            assert_eq!(trace_viewer_url(viewer, id), None, "{viewer} {id}");
        }
    }
}
