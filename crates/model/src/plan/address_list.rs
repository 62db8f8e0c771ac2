//! Reads a cluster's addresses in any form: a list with any separators, an environment variable,
//! JSON, YAML, or the nodes in one of fwit's links.

/// One address, with its name if the list has one.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct Listed {
    /// `n1` in `n1=http://…`.
    pub name: Option<String>,
    /// The address as written in the list.
    pub address: String,
}

/// The addresses in a text. They are not checked here, but in the form.
pub fn addresses(text: &str) -> Vec<Listed> {
    let mark = |c: char| c.is_whitespace() || ",;\"'`“”‘’()<>".contains(c);
    let words = text.split(mark).map(|word| word.trim_matches(['[', ']', '{', '}']));
    let all = words.filter(|word| word.contains(['.', ':']) && word.len() > 2);
    all.map(listed).filter(|listed| !listed.address.is_empty()).collect()
}

fn listed(word: &str) -> Listed {
    let word = word.strip_prefix("--").unwrap_or(word);
    // A `=` after the address belongs to its query.
    match word.split_once('=').filter(|(name, _)| !name.contains(['.', ':', '/'])) {
        // Names of variables and flags refer to the whole list, not to a node.
        Some((name, address)) if is_of_list(name) => Listed { name: None, address: address.into() },
        Some((name, address)) => Listed { name: Some(name.into()), address: address.into() },
        None => Listed { name: None, address: word.into() },
    }
}

fn is_of_list(name: &str) -> bool {
    name.to_ascii_lowercase().contains("endpoint") || name.chars().all(|c| !c.is_lowercase())
}

#[cfg(test)]
mod tests {
    use proptest::prelude::*;

    use super::*;

    #[test]
    fn every_usual_list_gives_its_addresses() {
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
            let found: Vec<_> = addresses(text).into_iter().map(|l| (l.name, l.address)).collect();
            assert_eq!(found, plain.map(|address| (None, address.to_string())), "{text}");
        }
    }

    #[test]
    fn names_stay_with_their_addresses() {
        let found = addresses("n1=http://a.example:1/x?k=v,n2=http://[::1]:2");
        let listed =
            |name: &str, address: &str| Listed { name: Some(name.into()), address: address.into() };
        assert_eq!(
            found,
            [listed("n1", "http://a.example:1/x?k=v"), listed("n2", "http://[::1]:2")]
        );
    }

    proptest! {
        #[test]
        fn any_text_gives_some_list(text in "\\PC*") {
            prop_assert!(addresses(&text).iter().all(|listed| text.contains(&listed.address)));
        }
    }
}
