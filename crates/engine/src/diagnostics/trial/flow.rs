//! Sends one pass through a flow for a trial, without its think times.

use fwit_plan::protocol::Flow;
use fwit_quantities::sample::RequestOutcome;
use fwit_run_file::text_format::format_count_with_noun;

use super::operations::TrialClient;
use super::{Trial, TrialRequestResult};
use crate::environment::{Clock, Transport};
use crate::records::WithheldOperation;
use crate::workload::labels::ResultLabels;
use crate::workload::pass::{PassRunner, PassSender, StepRequest};
use crate::workload::pass_cursor::{PassCursor, StepSample, TryEnd};
use crate::workload::request_values::Pass;

impl<T: Transport, C: Clock> Trial<'_, T, C> {
    pub(super) async fn send_flow(&mut self, flow: &Flow, client: &mut TrialClient<'_>) {
        let (shared, TrialClient { identity, keys, .. }) = (self.shared, &*client);
        let runner = PassRunner { shared, keys, identity, steps: &flow.steps };
        let loan = runner.identity.lend_jar().await;
        let pass = Pass::new(&shared.protocol, &loan);
        let mut sender = TrialSteps { trial: self, client, flow, withheld: Vec::new() };
        runner.run(&pass, &mut PassCursor::default(), &mut sender).await;
    }
}

/// Reports the last try of each step.
struct TrialSteps<'s, 't, 'c, T, C> {
    trial: &'s mut Trial<'t, T, C>,
    client: &'s mut TrialClient<'c>,
    flow: &'s Flow,
    /// The steps that were withheld, and those that were skipped for that reason.
    withheld: Vec<usize>,
}

impl<T, C> TrialSteps<'_, '_, '_, T, C> {
    fn label(&self, index: usize, addition: &str) -> String {
        let operation = &self.trial.shared.protocol.operations()[self.flow.steps[index].op];
        format!("{} (step {} of {}{addition})", operation.name, index + 1, self.flow.name)
    }
}

impl<T: Transport, C: Clock> PassSender for TrialSteps<'_, '_, '_, T, C> {
    async fn send(&mut self, request: StepRequest<'_>) -> Option<TryEnd> {
        let StepRequest { pass, reserved, retry_until, .. } = request;
        // After a stop, the flow still deletes its records, but it waits for nothing.
        if retry_until.is_some() && (self.trial.is_stopped)() {
            return None;
        }
        Some(self.trial.send_operation(self.client, reserved, Some((pass, retry_until))).await)
    }

    fn record_step(&mut self, sample: StepSample) {
        let tries = sample.tries.map(|count| {
            format!(", {} in {}", format_count_with_noun(count.into(), "try"), sample.time)
        });
        let label = self.label(sample.index, &tries.unwrap_or_default());
        let Some(result) = self.trial.results.last_mut() else { return };
        result.op = label;
        result.is_error |= sample.outcome != RequestOutcome::Ok;
        if result.is_error && !self.flow.steps[sample.index].continues_on_failure {
            result.problem.get_or_insert_with(|| "it ends the flow".into());
        }
    }

    fn record_skipped_step(&mut self, index: usize, supplier: usize) {
        let problem = format!("it needs a value from step {}", supplier + 1);
        let result =
            TrialRequestResult::not_sent(self.label(index, ""), self.flow.steps[index].op, problem);
        let is_withheld = self.withheld.contains(&supplier);
        self.withheld.extend(is_withheld.then_some(index));
        self.trial.results.push(TrialRequestResult { is_withheld, ..result });
    }

    fn record_withheld_step(&mut self, index: usize, withheld: WithheldOperation) {
        let (label, labels) = (self.label(index, ""), ResultLabels::new(self.trial.shared));
        self.withheld.push(index);
        self.trial.results.push(TrialRequestResult::withheld(label, &labels, withheld));
    }
}
