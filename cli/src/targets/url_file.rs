//! A file with a list of URLs. It becomes a data file, so no plan or result contains them.

use std::fs::File;
use std::io::Read as _;
use std::path::Path;

use anyhow::{Context as _, Result, anyhow, ensure};
use fwit_plan::data::SuppliedInputs;
use fwit_plan::data::data_file::{LIST_NAME, PATH_TEMPLATE, first_origin};
use fwit_plan::plan::serialization::to_plan_file;
use fwit_plan::plan::{Plan, validate_plan};
use fwit_plan::protocol::file::ResponseRuleSpec;
use fwit_plan::text_encoding::decode_text_file;

use super::urls::plan_for_urls;
use crate::flags::TargetFlags;
use crate::inputs;
use crate::validation::validation_error;

/// The first URL must begin within this many bytes. It is even, for UTF-16.
const HEAD_BYTES: u64 = 64 * 1024;

/// Reads only a regular file, because a pipe can't be read twice.
fn read_first_origin(path: &str) -> Option<String> {
    let file = Path::new(path).is_file().then(|| File::open(path))?.ok()?;
    let mut head = Vec::new();
    file.take(HEAD_BYTES).read_to_end(&mut head).ok()?;
    Some(first_origin(&decode_text_file(&head).ok()?)?.into())
}

pub fn is_url_file(args: &[String]) -> bool {
    matches!(args, [path] if read_first_origin(path).is_some())
}

pub(super) fn plan_for_url_file(
    path: &str,
    flags: &TargetFlags,
    supplied: &mut SuppliedInputs,
) -> Result<Plan> {
    ensure!(
        flags.protocol.is_none(),
        "--protocol has its own requests: give the nodes' URLs instead of {path}"
    );
    let origin = read_first_origin(path).with_context(|| format!("{path} can't be read"))?;
    let url = origin + PATH_TEMPLATE;
    let mut file = to_plan_file(&plan_for_urls(&[url], flags, supplied)?);
    for operation in file.cluster.custom.iter_mut().flat_map(|protocol| &mut protocol.operations) {
        operation.name = LIST_NAME.into();
        // As for a single URL. A cell of a data file would make it “not found”, which is a success.
        let not_found =
            ResponseRuleSpec { status: Some("404".into()), when: None, class: "rejected".into() };
        operation.response_rules.push(not_found);
    }
    file.mix = [(LIST_NAME.into(), 1)].into();
    let list = inputs::read_data_file(LIST_NAME, path).map_err(|error| anyhow!("{error:#}"))?;
    let node = file.cluster.nodes.first().map_or("", |node| &node.url);
    file.name = format!("{} at {node}", list.file_name);
    supplied.files.push(list);
    validate_plan(&file)
        .map_err(|problems| validation_error("the plan for this command", &problems))
}
