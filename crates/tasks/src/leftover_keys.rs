//! Deletes the keys that an interrupted run has generated.

use fwit_engine::workload::interrupted::KeyRemoval;
use fwit_engine::workload::session::WorkloadSession;
use fwit_plan::data::RunInputs;
use fwit_worker_protocol::DeleteLeftoverKeys;

use crate::TaskHost;

/// # Errors
/// Why no delete was sent, as a sentence.
pub async fn delete_leftover_keys(
    host: impl TaskHost,
    query: DeleteLeftoverKeys,
) -> Result<KeyRemoval, String> {
    let DeleteLeftoverKeys { plan_json, mut api_key, inputs, run } = query;
    let mut plan = crate::parse_plan(&plan_json)?;
    let transport = host.connect_plan(&mut plan, &mut api_key)?;
    let inputs = RunInputs::load(&[&plan.cluster.protocol], *inputs)?;
    let session = WorkloadSession::new(run.id(), api_key, inputs.into());
    run.delete_keys(plan, session, transport, host.clock()).await
}
