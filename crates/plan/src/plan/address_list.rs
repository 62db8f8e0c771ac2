//! Reads a cluster's addresses in any form: a list with any separators, an environment variable,
//! JSON, YAML, or the nodes in one of fwit's links.

/// One address, with its name if the list has one.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct AddressListEntry {
    /// `n1` in `n1=http://…`.
    pub name: Option<String>,
    /// The address as written in the list.
    pub address: String,
}

/// Extracts the addresses from a text. The form validates them later.
pub fn parse_address_list(text: &str) -> Vec<AddressListEntry> {
    let is_separator = |c: char| c.is_whitespace() || ",;\"'`“”‘’()<>".contains(c);
    let tokens = text.split(is_separator).map(|token| token.trim_matches(['[', ']', '{', '}']));
    let all = tokens.filter(|token| token.contains(['.', ':']) && token.len() > 2);
    all.map(parse_entry).filter(|listed| !listed.address.is_empty()).collect()
}

fn parse_entry(token: &str) -> AddressListEntry {
    let token = token.strip_prefix("--").unwrap_or(token);
    // A `=` after the address belongs to its query.
    match token.split_once('=').filter(|(name, _)| !name.contains(['.', ':', '/'])) {
        // Names of variables and flags refer to the whole list, not to a node.
        Some((name, address)) if is_variable_or_flag_name(name) => {
            AddressListEntry { name: None, address: address.into() }
        }
        Some((name, address)) => {
            AddressListEntry { name: Some(name.into()), address: address.into() }
        }
        None => AddressListEntry { name: None, address: token.into() },
    }
}

fn is_variable_or_flag_name(name: &str) -> bool {
    name.to_ascii_lowercase().contains("endpoint") || name.chars().all(|c| !c.is_lowercase())
}

#[cfg(test)]
mod tests {
    use proptest::prelude::*;

    use super::*;

    #[test]
    fn parses_common_list_formats() {
        let plain = ["10.0.0.1:7101", "10.0.0.2:7102", "node-3:7103"];
        for text in [
            "10.0.0.1:7101,10.0.0.2:7102,node-3:7103",
            "10.0.0.1:7101 10.0.0.2:7102\nnode-3:7103\n",
            "10.0.0.1:7101; 10.0.0.2:7102; node-3:7103;",
            "[\"10.0.0.1:7101\", \"10.0.0.2:7102\", \"node-3:7103\"]",
            "- 10.0.0.1:7101\n- 10.0.0.2:7102\n- 'node-3:7103'",
            "ETCD_ENDPOINTS=\"10.0.0.1:7101,10.0.0.2:7102,node-3:7103\"",
            "--endpoints=10.0.0.1:7101,10.0.0.2:7102,node-3:7103",
        ] {
            let found: Vec<_> =
                parse_address_list(text).into_iter().map(|l| (l.name, l.address)).collect();
            assert_eq!(found, plain.map(|address| (None, address.to_string())), "{text}");
        }
    }

    #[test]
    fn names_stay_with_their_addresses() {
        let found = parse_address_list("n1=http://a.example:1/x?k=v,n2=http://[::1]:2");
        let listed = |name: &str, address: &str| AddressListEntry {
            name: Some(name.into()),
            address: address.into(),
        };
        assert_eq!(
            found,
            [listed("n1", "http://a.example:1/x?k=v"), listed("n2", "http://[::1]:2")]
        );
    }

    proptest! {
        #[test]
        fn parses_arbitrary_text_without_panic(text in "\\PC*") {
            prop_assert!(parse_address_list(&text).iter().all(|listed| text.contains(&listed.address)));
        }
    }
}
