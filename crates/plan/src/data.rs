//! What the user supplies when a plan is run, and a plan never contains: the data files, and the
//! consent to a login at another origin.

pub mod data_file;
pub(crate) mod decimal_comma;
mod table;

use std::collections::{BTreeMap, BTreeSet};
use std::fmt;

use serde::de::DeserializeOwned;
use serde::{Deserialize, Serialize};

use self::data_file::load_file;
use self::decimal_comma::Doubt;
use self::table::UnclearNumber;
use crate::plan::split::PartIndex;
use crate::plan::{BaseUrl, ClusterConfig, DataFileEntry, Plan, RowOrder};
use crate::protocol::{DataFileUse, MAX_RENDERED_MIB, Protocol, ProtocolFeature};
use crate::secret::without_supplied_secrets;

pub use self::data_file::{DataFile, MAX_DATA_FILE_BYTES};
pub use self::table::DataTable;

/// The inputs of a run, checked against its protocols.
#[derive(Debug, Default)]
pub struct RunInputs {
    files: BTreeMap<String, DataFile>,
    confirmed_origins: Vec<BaseUrl>,
    pub secret_headers: SecretHeaders,
    /// In a part of a run: the number that its first client has in the whole run.
    first_client: Option<u32>,
    pub shared_draw: Option<SharedDraw>,
}

/// Lets loads that several browsers or processes send draw their keys and values as one run.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize)]
pub struct SharedDraw {
    /// Loads with the same ID have the same keys. No earlier run has it.
    pub id: String,
    /// The periods of an experiment's pair have different numbers, and so different values.
    pub period: u32,
    /// The parts take turns at constant arrivals.
    pub part: PartIndex,
}

impl RunInputs {
    pub fn file(&self, name: &str) -> Option<&DataFile> {
        self.files.get(name)
    }

    pub fn is_confirmed(&self, origin: &BaseUrl) -> bool {
        self.confirmed_origins.contains(&origin.without_path())
    }

    /// The message for the first data file of a protocol that was not supplied.
    pub fn missing_file_message(&self, protocol: &Protocol) -> Option<String> {
        let uses = protocol.data_file_uses();
        let DataFileUse { file, place, .. } =
            uses.iter().find(|found| !self.files.contains_key(found.file))?;
        Some(format!(
            "The data file “{file}” is missing, which {place} uses. Choose it in the form, or pass --data {file}=FILE."
        ))
    }

    /// Records the name, size and hash of each file of a protocol in its plan's `data`.
    pub fn describe_files(
        &self,
        protocol: &Protocol,
        entries: &mut BTreeMap<String, DataFileEntry>,
    ) {
        let used = protocol.data_file_names();
        for (name, file) in self.files.iter().filter(|(name, _)| used.contains(name.as_str())) {
            let entry = entries.entry(name.clone()).or_default();
            *entry = DataFileEntry { order: entry.order, ..file.entry.clone() };
        }
    }

    /// Keeps only the rows of one part of the plan, except in the files with the names in `shared`.
    ///
    /// # Errors
    /// A file has fewer rows than there are parts. The error is a full sentence.
    pub fn restrict_to_part(
        &mut self,
        plan: &Plan,
        part: PartIndex,
        shared: &[String],
    ) -> Result<(), String> {
        let clients = part.clients_of(plan);
        self.first_client = Some(clients.start);
        for (name, file) in self.files.iter_mut().filter(|(name, _)| !shared.contains(name)) {
            let Some(table) = &mut file.table else { continue };
            let rows = u32::try_from(table.row_count()).unwrap_or(u32::MAX);
            if rows < part.count {
                return Err(format!(
                    "{} parts can't share the data file “{name}”: each needs rows of its own, and it has {rows}. Add rows, or use fewer parts.",
                    part.count
                ));
            }
            let is_by_client = plan.row_order(name) == RowOrder::PerClient;
            let has_row_for_each = is_by_client && rows >= plan.load.total_clients();
            let own = if has_row_for_each { clients.clone() } else { part.range_of(rows) };
            table.restrict_to_rows(own.start as usize..own.end as usize);
        }
        Ok(())
    }

    /// A plan, or the settings of an experiment, as a result may contain them: also without copies of
    /// the secret headers and the API key.
    pub fn mask_secrets_in<T: Serialize + DeserializeOwned + Default>(
        &self,
        settings: T,
        api_key: Option<&str>,
    ) -> T {
        without_supplied_secrets(settings, &self.credentials(api_key))
    }

    /// The secret headers, the API key and its password.
    pub fn credentials(&self, api_key: Option<&str>) -> Vec<String> {
        let password = api_key.and_then(|key| Some(key.split_once(':')?.1));
        let headers = self.secret_headers.0.iter().map(|(_, value)| value.as_str());
        headers.chain(api_key).chain(password).map(String::from).collect()
    }

    pub fn is_of_part(&self) -> bool {
        self.first_client.is_some()
    }

    /// The number that a client has among those of all parts.
    pub fn client_in_whole_run(&self, client: u32) -> u32 {
        self.first_client.unwrap_or_default().saturating_add(client)
    }

    /// Reads the files that the protocols use.
    ///
    /// # Errors
    /// A file is not used, can't be read, or lacks a column. The error is a full sentence.
    pub fn load(protocols: &[&Protocol], supplied: SuppliedInputs) -> Result<RunInputs, String> {
        let uses: Vec<DataFileUse> =
            protocols.iter().flat_map(|protocol| protocol.data_file_uses()).collect();
        let has_multipart = protocols
            .iter()
            .any(|protocol| protocol.features().contains(&ProtocolFeature::MultipartBody));
        let mut files = BTreeMap::new();
        for file in supplied.files {
            let name = file.name.clone();
            let own_uses: Vec<&DataFileUse> =
                uses.iter().filter(|found| found.file == name).collect();
            if own_uses.is_empty() {
                return Err(format!(
                    "No request uses a data file “{name}”. Write ${{{name}.COLUMN}} or ${{file({name})}} in the protocol."
                ));
            }
            let prefix = format!("The data file “{name}” ({})", file.file_name);
            let file = load_file(file, &own_uses, has_multipart)
                .map_err(|error| format!("{prefix} {error}."))?;
            files.insert(name, file);
        }
        let cell_bytes =
            |file: &str, column: &str| files.get(file)?.table.as_ref()?.mean_cell_bytes(column);
        if let Some(name) =
            protocols.iter().find_map(|protocol| protocol.find_oversized_request(0, &cell_bytes))
        {
            return Err(format!(
                "With these data files, the request “{name}” would be longer than {MAX_RENDERED_MIB} MiB. Use shorter cells, or repeat fewer items."
            ));
        }
        let origins =
            supplied.confirmed_origins.iter().filter_map(|origin| BaseUrl::parse(origin).ok());
        Ok(RunInputs {
            secret_headers: supplied.secret_headers,
            files,
            first_client: None,
            shared_draw: supplied.shared_draw,
            confirmed_origins: origins.map(|url| url.without_path()).collect(),
        })
    }

    /// Warnings about cells that are not sent as their requests intend. They quote no cell.
    pub fn warnings(&self) -> Vec<String> {
        let mut warnings = Vec::new();
        for (name, file) in &self.files {
            let Some(table) = &file.table else { continue };
            warnings
                .extend(table.unclear_numbers().map(|cell| describe_unclear_number(name, &cell)));
        }
        warnings
    }
}

/// A secret header of this name is for the proxy, and not for the nodes.
pub const PROXY_AUTHORIZATION: &str = "Proxy-Authorization";

/// Names and values of headers with credentials.
#[derive(Clone, Default, PartialEq, Eq, Serialize, Deserialize)]
pub struct SecretHeaders(pub Vec<(String, String)>);

impl fmt::Debug for SecretHeaders {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        f.debug_list().entries(self.names()).finish()
    }
}

impl SecretHeaders {
    pub fn names(&self) -> impl Iterator<Item = &str> {
        self.0.iter().map(|(name, _)| name.as_str())
    }
}

/// A file as the user supplies it.
#[derive(Clone, PartialEq, Eq, Serialize, Deserialize)]
pub struct SuppliedFile {
    /// Its name in the protocol.
    pub name: String,
    /// The file's own name, without a folder.
    pub file_name: String,
    pub bytes: Vec<u8>,
}

impl fmt::Debug for SuppliedFile {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        // Rows may contain secrets.
        f.debug_struct("SuppliedFile").field("name", &self.name).finish_non_exhaustive()
    }
}

/// The inputs of a run before they are parsed.
#[derive(Clone, Debug, Default, PartialEq, Eq, Serialize, Deserialize)]
pub struct SuppliedInputs {
    pub files: Vec<SuppliedFile>,
    /// The origins that the user has trusted in person. A plan's own list does not count.
    pub confirmed_origins: Vec<String>,
    /// A native run sends them wherever it sends the API key.
    pub secret_headers: SecretHeaders,
    /// Those that also have placeholders. The running plan contains them, because the engine fills
    /// the placeholders, so a printed plan must be redacted.
    pub secret_templates: SecretHeaders,
    /// From the page. Only the native engine sends them.
    pub cookies: Option<SuppliedCookies>,
    pub shared_draw: Option<SharedDraw>,
}

pub const COOKIE: &str = "Cookie";

/// Cookies that the user has pasted, and the origins that may get them.
#[derive(Clone, PartialEq, Eq, Serialize, Deserialize)]
pub struct SuppliedCookies {
    /// `session=abc; theme=dark`
    pub value: String,
    /// Those of the pasted requests, as [`BaseUrl::origin`] writes them.
    pub origins: BTreeSet<String>,
}

impl fmt::Debug for SuppliedCookies {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        f.debug_struct("SuppliedCookies").field("origins", &self.origins).finish_non_exhaustive()
    }
}

impl SuppliedCookies {
    pub fn to_header(&self) -> (String, String) {
        (COOKIE.into(), self.value.clone())
    }

    /// Not if the cluster's requests can reach another origin, or its clients keep their own cookies.
    pub fn are_for(&self, cluster: &ClusterConfig) -> bool {
        let is_known = |url: &BaseUrl| self.origins.contains(&url.origin());
        !cluster.protocol.keeps_cookies() && cluster.allowed_api_key_origins().iter().all(is_known)
    }
}

fn describe_unclear_number(file: &str, cell: &UnclearNumber<'_>) -> String {
    let UnclearNumber { column, line, doubt } = cell;
    let problem = match doubt {
        Doubt::SentAsString => "is empty or not clearly a number, so “typed” sends a string",
        Doubt::PointMaySeparateThousands => {
            "has a point before three digits, which “typed” sends as a decimal point, although \
             another column has decimal commas"
        }
    };
    format!(
        "In line {line} of the data file “{file}”, “{column}” {problem}. Write numbers like \
         1250.75, and null for no value."
    )
}

#[cfg(test)]
mod tests {
    use proptest::prelude::*;
    use serde_json::{Value, json};

    use super::*;
    use crate::plan::serialization::parse_plan;
    use crate::protocol::parse_protocol;

    /// A request that has `id` in its path and `name` in its body.
    fn protocol() -> Protocol {
        let protocol = r#"{"title": "T", "operations": [{"name": "put", "kind": "write", "key": "any",
        "request": {"method": "PUT", "path": "/users/${users.id}", "body": {"name": "${users.name}"}}}]}"#;
        parse_protocol("custom", protocol).unwrap()
    }

    fn load(bytes: &[u8]) -> Result<RunInputs, String> {
        let file =
            SuppliedFile { name: "users".into(), file_name: "u.csv".into(), bytes: bytes.into() };
        RunInputs::load(
            &[&protocol()],
            SuppliedInputs { files: vec![file], ..SuppliedInputs::default() },
        )
    }

    fn rows(bytes: &[u8]) -> Vec<[String; 2]> {
        let inputs = load(bytes).unwrap();
        let table = inputs.file("users").unwrap().table.as_ref().unwrap();
        let row =
            |row| ["id", "name"].map(|column| table.cell(row, column).unwrap().text.to_string());
        (0..table.row_count()).map(row).collect()
    }

    #[test]
    fn files_from_spreadsheets_give_the_same_rows() {
        let utf16 = "\u{feff}id\tname\r\n1\tZoë, J\r\n2\t\"a \"\"b\"\"\"\r\n".encode_utf16();
        let utf16: Vec<u8> = utf16.flat_map(u16::to_le_bytes).collect();
        let files: [&[u8]; 8] = [
            "id | name\n1 | Zoë, J \n2 | a \"b\"\n".as_bytes(),
            "id,name\n1,\"Zoë, J\"\n2,\"a \"\"b\"\"\"".as_bytes(),
            "\u{feff}ID; Name ;;\r\n1;Zoë, J;;\r\n;;;\r\n2;\"a \"\"b\"\"\";;\r\n\r\n".as_bytes(),
            "sep=;\nname;id\nZoë, J;1\na \"b\";2\n".as_bytes(),
            "Table 1,\n,\nid,name\n1,\"Zoë, J\"\n2,a \"b\"\n".as_bytes(),
            "id|name\r1|Zoë, J\r2|a \"b\"\r".as_bytes(),
            &utf16,
            "{\"id\":1,\"name\":\"Zoë, J\"}\r\n\n{\"name\":\"a \\\"b\\\"\",\"id\":\"2\"}"
                .as_bytes(),
        ];
        for file in files {
            assert_eq!(
                rows(file),
                [["1", "Zoë, J"], ["2", "a \"b\""]],
                "{}",
                String::from_utf8_lossy(file)
            );
        }
    }

    #[test]
    fn errors_name_the_file_the_line_and_the_request() {
        for (file, expected) in [
            ("", "is empty"),
            ("id,name\n", "has no rows"),
            ("id;nome\n1;a", "no column “name”, which the body of “put” uses. It has “id”, “nome”"),
            ("id,name\r\n1,a\r\n\r\n2\r\n", "no cell for “name” in line 4"),
            ("id,name\n1,a,b\n", "more cells than columns in line 2"),
            ("id,name\n1,a\n2,\"b\n3,c\n", "not closed, in the row that begins in line 3"),
            ("id,name\n1,a\n,b\n", "“” as “id” in line 3"),
            ("id,name\n..,b\n", "“..” as “id” in line 2"),
            ("{\"id\":1,\"name\":2}\n{\"id\":2}", "no column “name” in line 2"),
            ("{\"id\":1,\n\"name\":2}", "no valid JSON object in line 1"),
            ("[{\"id\":1}]", "one object per line"),
            ("PK\u{3}\u{4}…", "save it as CSV"),
        ] {
            let error = load(file.as_bytes()).unwrap_err();
            assert!(
                error.starts_with("The data file “users” (u.csv)") && error.contains(expected),
                "{error}"
            );
        }
    }

    #[test]
    fn the_plan_gets_name_size_and_hash_but_no_rows() {
        let mut entries = BTreeMap::new();
        load(b"id,name\n1,secret\n").unwrap().describe_files(&protocol(), &mut entries);
        let expected = r#"{"users":{"order":"sequential","file":"u.csv","bytes":17,"sha256":"779606a17b82406ad512bd4d1ef07cd1dd9fe9da1cf09ed69814abbdb5a0a218","rows":1}}"#;
        assert_eq!(crate::json::to_compact_string(&entries), expected);
    }

    proptest! {
        #![proptest_config(ProptestConfig { rng_seed: proptest::test_runner::RngSeed::Fixed(66), ..ProptestConfig::default() })]

        #[test]
        fn quoted_cells_are_read_unchanged(names in prop::collection::vec("[a-zé,;|\"\n\t ]{0,8}", 1..6), delimiter in "[,;|\t]") {
            let lines = names.iter().map(|name| format!("7{delimiter}\"{}\"\r\n", name.replace('"', "\"\"")));
            let file = format!("id{delimiter}name\r\n{}", lines.collect::<String>());
            let read: Vec<String> = rows(file.as_bytes()).into_iter().map(|[_, name]| name).collect();
            prop_assert_eq!(read, names);
        }

        #[test]
        fn no_file_causes_a_panic(text in "(id|name|[,;\"\r\n{}:.é\u{1}]){0,30}") {
            let _ = load(text.as_bytes());
        }
    }

    #[test]
    fn cookies_go_only_to_the_origins_that_they_were_pasted_for() {
        let cookies =
            SuppliedCookies { value: "id=1".into(), origins: ["http://a:1".into()].into() };
        let are_sent = |nodes: Value, trusted: Value| {
            let cluster = json!({ "protocol": "etcd", "nodes": nodes, "trusted_origins": trusted });
            cookies
                .are_for(&parse_plan(&json!({ "cluster": cluster }).to_string()).unwrap().cluster)
        };
        assert!(are_sent(json!(["http://a:1/api"]), json!([])));
        assert!(!are_sent(json!(["http://a:1", "http://a:2"]), json!([])));
        assert!(!are_sent(json!(["http://a:1"]), json!(["http://b:1"])));
    }
}
