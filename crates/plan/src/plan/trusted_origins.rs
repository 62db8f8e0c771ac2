//! Where an API key may be sent: to the origins of the plan's nodes, and to its trusted origins.

use std::collections::BTreeSet;

use super::file::ClusterSection;
use super::problem::ProblemCollector;
use super::{BaseUrl, ClusterConfig, ValidationProblem};

const MAX_TRUSTED_ORIGINS: usize = 64;
/// The field's path in the plan file.
const FIELD_PATH: &str = "cluster.trusted_origins";

impl ClusterConfig {
    /// All origins to which an API key may be sent.
    pub fn allowed_api_key_origins(&self) -> BTreeSet<BaseUrl> {
        let nodes = self
            .nodes
            .iter()
            .flat_map(|n| std::iter::once(&n.url).chain(&n.extra_addresses).chain(&n.admin));
        nodes.chain(&self.trusted_origins).map(BaseUrl::without_path).collect()
    }

    /// Adds trusted origins. Each is written as an address such as `http://10.0.0.9:7101`.
    pub fn add_trusted_origins(
        &mut self,
        origins: &[String],
    ) -> Result<(), Vec<ValidationProblem>> {
        let mut problems = ProblemCollector::default();
        for url in parse_origins(origins, &mut problems) {
            if !self.trusted_origins.contains(&url) {
                self.trusted_origins.push(url);
            }
        }
        problems.finish()
    }
}

/// Validates the trusted origins of a plan file. Base URLs are reduced to their origins, and
/// duplicates are removed.
pub(super) fn validate_trusted_origins(
    file: &ClusterSection,
    simulated: bool,
    problems: &mut ProblemCollector,
) -> Vec<BaseUrl> {
    if simulated && !file.trusted_origins.is_empty() {
        problems.add(
            FIELD_PATH,
            "belongs to a real cluster: a simulated one gets no API key, leave it out",
        );
    }
    if file.trusted_origins.len() > MAX_TRUSTED_ORIGINS {
        let count = file.trusted_origins.len();
        problems
            .add(FIELD_PATH, format!("{count} origins are too many: up to {MAX_TRUSTED_ORIGINS}"));
    }
    parse_origins(&file.trusted_origins, problems)
}

fn parse_origins(texts: &[String], problems: &mut ProblemCollector) -> Vec<BaseUrl> {
    let mut list = Vec::new();
    for (i, text) in texts.iter().enumerate() {
        match BaseUrl::parse(text) {
            Ok(url) if list.contains(&url.without_path()) => {}
            Ok(url) => list.push(url.without_path()),
            Err(message) => problems.add(&format!("{FIELD_PATH}.{i}"), message),
        }
    }
    list
}

#[cfg(test)]
mod tests {
    use super::super::{PlanDraft, decode_plan_link, encode_plan_link, preset_plan, serialization};
    use super::*;

    fn parse_plan_with_cluster(
        cluster: &str,
    ) -> Result<super::super::Plan, Vec<ValidationProblem>> {
        serialization::parse_plan(&format!(r#"{{"cluster":{{{cluster}}}}}"#))
    }

    const CLUSTER_JSON_FIELDS: &str = r#""dialect":"insi","nodes":[{"name":"a","url":"http://a:1/x",
        "lanes":["http://b:1/x"]}]"#;

    #[test]
    fn base_urls_are_reduced_to_origins_each_once() {
        let plan = parse_plan_with_cluster(&format!(
            r#"{CLUSTER_JSON_FIELDS},"trusted_origins":["http://C:80/insi/"," c ","https://c","http://10.0.0.9:7101/"]"#
        ))
        .unwrap();
        let origins: Vec<_> =
            plan.cluster.trusted_origins.iter().map(ToString::to_string).collect();
        assert_eq!(origins, ["http://c", "https://c", "http://10.0.0.9:7101"]);
        let all: Vec<_> =
            plan.cluster.allowed_api_key_origins().iter().map(ToString::to_string).collect();
        assert_eq!(
            all,
            ["http://10.0.0.9:7101", "http://a:1", "http://b:1", "http://c", "https://c"]
        );
        assert_eq!(
            serialization::parse_plan(&serialization::plan_to_json(&plan)),
            Ok(plan.clone())
        );
        assert_eq!(decode_plan_link(&encode_plan_link(&plan)), Ok(plan.clone()));
        assert_eq!(PlanDraft::from_plan(&plan).to_plan(), Ok(plan));
    }

    #[test]
    fn omits_empty_trusted_origins_from_the_file() {
        assert!(!serialization::plan_to_json(&preset_plan("quick").unwrap()).contains("trusted"));
    }

    #[test]
    fn invalid_origins_report_field_and_reason() {
        let many = vec!["\"http://a\""; 65].join(",");
        for (cluster, field, expected) in [
            (
                format!(r#"{CLUSTER_JSON_FIELDS},"trusted_origins":["http://a","ftp://b"]"#),
                ".1",
                "scheme",
            ),
            (format!(r#"{CLUSTER_JSON_FIELDS},"trusted_origins":["*"]"#), ".0", "not a host name"),
            (
                format!(r#"{CLUSTER_JSON_FIELDS},"trusted_origins":["http://u:p@a"]"#),
                ".0",
                "API key field",
            ),
            (format!(r#"{CLUSTER_JSON_FIELDS},"trusted_origins":[{many}]"#), "", "up to 64"),
            (r#""dialect":"sim","trusted_origins":["http://a"]"#.into(), "", "a real cluster"),
        ] {
            let problems = parse_plan_with_cluster(&cluster).unwrap_err();
            assert_eq!(problems.len(), 1, "{problems:?}");
            assert_eq!(problems[0].field, format!("{FIELD_PATH}{field}"));
            assert!(problems[0].message.contains(expected), "{problems:?}");
        }
    }

    #[test]
    fn adds_trusted_origins_without_duplicates() {
        let mut cluster = preset_plan("quick").unwrap().cluster;
        assert_eq!(cluster.add_trusted_origins(&["http://a/x".into(), "a".into()]), Ok(()));
        assert_eq!(cluster.add_trusted_origins(&["http://a".into()]), Ok(()));
        assert_eq!(cluster.trusted_origins.len(), 1);
        assert_eq!(
            cluster.add_trusted_origins(&[String::new()]).unwrap_err()[0].field,
            format!("{FIELD_PATH}.0")
        );
    }
}
