//! Makes one GET request for each path of a list of URLs, as `fwit run URL` does.

use fwit_plan::plan::address_list::AddressListEntry;
use fwit_request_import::{
    ImportedProtocol, TypedUrl, auth_spec_from_header, import_selected_operations,
};

pub(super) struct PlainUrls {
    /// One for each origin.
    pub nodes: Vec<AddressListEntry>,
    pub imported: ImportedProtocol,
}

impl PlainUrls {
    pub fn import(entries: &[AddressListEntry]) -> Result<PlainUrls, String> {
        let mut nodes = Vec::<AddressListEntry>::new();
        let mut urls = Vec::new();
        for AddressListEntry { name, address } in entries {
            let url =
                TypedUrl::parse(address).ok_or("Only http:// and https:// URLs can be tested.")?;
            if nodes.iter().all(|node| node.address != url.origin) {
                nodes.push(AddressListEntry { name: name.clone(), address: url.origin.clone() });
            }
            urls.push(url);
        }
        if !all_nodes_have_all_paths(&nodes, &urls) {
            return Err("Every host gets every request, so URLs may differ in their host or in \
                        their path, but not in both."
                .into());
        }

        let mut imported =
            import_selected_operations(&commands_for_first_host(entries, &urls), &[])?;
        imported.file.title = "HTTP".into();
        imported.file.no_status_requests = true;
        imported.file.auth.get_or_insert(auth_spec_from_header("Authorization", "Bearer key"));
        imported.nodes = nodes.iter().map(|node| node.address.clone()).collect();
        Ok(PlainUrls { nodes, imported })
    }
}

fn all_nodes_have_all_paths(nodes: &[AddressListEntry], urls: &[TypedUrl]) -> bool {
    let has_path = |node: &AddressListEntry, path: &str| {
        urls.iter().any(|url| url.origin == node.address && url.path == path)
    };
    urls.iter().all(|url| nodes.iter().all(|node| has_path(node, &url.path)))
}

/// The URLs as curl commands, whose import removes their secrets. `urls` are the parsed `entries`.
/// An empty list gives `GET /`.
fn commands_for_first_host(entries: &[AddressListEntry], urls: &[TypedUrl]) -> String {
    let command = |address: &str| format!("curl -g '{}'\n", address.replace('\'', "%27"));
    let Some(first) = urls.first() else { return command("http://localhost") };
    let of_first_host = entries.iter().zip(urls).filter(|(_, url)| url.origin == first.origin);
    of_first_host.map(|(entry, _)| command(&entry.address)).collect()
}
