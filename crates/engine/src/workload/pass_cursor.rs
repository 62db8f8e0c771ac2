//! Decides what a pass does next: send a step, repeat it, skip it or end. It has no transport or
//! clock, and the load, its end and the trial all use it.

use std::ops::Range;

use fwit_plan::protocol::{FlowStep, ThinkTime};
use fwit_quantities::sample::RequestOutcome;
use fwit_quantities::units::Micros;

#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub(crate) enum Instruction {
    /// The pause comes first.
    Send {
        index: usize,
        is_first_try: bool,
        pause: Option<Pause>,
    },
    /// The step needs a value of `supplier`, which has failed or was skipped.
    Skip {
        index: usize,
        supplier: usize,
    },
    End,
}

#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub(crate) enum Pause {
    /// After a step, with its own think time if it has one.
    Think(Option<ThinkTime>),
    /// Between the tries of a step.
    Until(Micros),
}

/// How one request of a step has ended.
#[derive(Clone, Copy, Debug)]
pub(crate) struct TryEnd {
    pub outcome: RequestOutcome,
    pub readiness: Readiness,
    /// 0 without a response.
    pub status: u16,
    pub node: u16,
    /// Its response time lies between these two.
    pub due: Micros,
    pub done: Micros,
}

/// Whether a step with `retry` still waits for its expected response.
#[derive(Clone, Copy, Debug, Default, PartialEq, Eq)]
pub(crate) enum Readiness {
    /// The outcome decides, as for any other request.
    #[default]
    Final,
    /// The response has missed `expect` before the deadline.
    NotYet,
    /// The response has missed `expect`, and the deadline is over.
    TooLate,
}

/// A step that has ended, or was cut off.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub struct StepSample {
    pub index: usize,
    /// `Timeout` also stands for a missed deadline, because the time is then a lower bound too.
    pub outcome: RequestOutcome,
    /// Of its last response; 0 without one.
    pub status: u16,
    /// From when its first request was due to its last response.
    pub time: Micros,
    /// `None` without `retry`.
    pub tries: Option<u32>,
}

/// The tries of the current step so far.
#[derive(Clone, Copy, Debug)]
struct Tries {
    count: u32,
    first_due: Micros,
    deadline: Option<Micros>,
    next_at: Micros,
}

/// The position of one pass in its flow.
#[derive(Clone, Debug, Default)]
pub(crate) struct PassCursor {
    index: usize,
    tries: Option<Tries>,
    /// The start of the request in flight.
    in_flight_since: Option<Micros>,
    ended: Vec<StepSample>,
    /// When the last of them ended.
    ended_at: Micros,
    /// The steps that have failed or were skipped.
    unsuccessful: Vec<usize>,
    is_stopped: bool,
}

impl PassCursor {
    pub fn next_instruction(&mut self, steps: &[FlowStep]) -> Instruction {
        let index = self.index;
        let Some(step) = steps.get(index).filter(|_| !self.is_stopped) else {
            return Instruction::End;
        };
        if let Some(&supplier) = step.suppliers.iter().find(|it| self.unsuccessful.contains(it)) {
            self.unsuccessful.push(index);
            self.index += 1;
            return Instruction::Skip { index, supplier };
        }
        let pause = match self.tries {
            Some(tries) => Some(Pause::Until(tries.next_at)),
            None => (index > 0).then(|| Pause::Think(self.last_think_time(steps))),
        };
        Instruction::Send { index, is_first_try: self.tries.is_none(), pause }
    }

    /// Returns the deadline of a step with `retry`.
    pub fn begin_try(&mut self, step: &FlowStep, now: Micros) -> Option<Micros> {
        self.in_flight_since = Some(now);
        self.deadline(step, now)
    }

    fn deadline(&self, step: &FlowStep, start_of_try: Micros) -> Option<Micros> {
        let of_first_try = || Some(start_of_try + step.retry?.timeout);
        self.tries.map_or_else(of_first_try, |tries| tries.deadline)
    }

    /// When the first try of the current step was due, once another one has to follow.
    pub fn polled_since(&self) -> Option<Micros> {
        self.tries.map(|tries| tries.first_due)
    }

    /// Records that no node has executed the request, so that it may be sent later.
    pub fn cancel_try(&mut self) {
        self.in_flight_since = None;
    }

    /// Returns the step's result, unless it is tried again.
    pub fn end_try(&mut self, step: &FlowStep, end: TryEnd) -> Option<StepSample> {
        let start = self.in_flight_since.take().unwrap_or(end.due);
        let deadline = self.deadline(step, start);
        let (count, first_due) =
            self.tries.take().map_or((1, end.due), |it| (it.count + 1, it.first_due));
        if let (Readiness::NotYet, Some(retry), Some(last)) = (end.readiness, step.retry, deadline)
        {
            let next_at = (start + retry.interval).min(last);
            self.tries = Some(Tries { count, first_due, deadline, next_at });
            return None;
        }

        let is_late = end.readiness == Readiness::TooLate;
        let sample = StepSample {
            index: self.index,
            outcome: if is_late { RequestOutcome::Timeout } else { end.outcome },
            status: end.status,
            time: end.done.since(first_due),
            tries: step.retry.map(|_| count),
        };
        if sample.outcome != RequestOutcome::Ok {
            self.unsuccessful.push(self.index);
            self.is_stopped = !step.continues_on_failure || !sample.is_failure();
        }
        self.ended.push(sample);
        self.ended_at = end.done;
        self.index += 1;
        Some(sample)
    }

    /// Ends the pass before its current step, which must not be sent.
    pub fn stop(&mut self) {
        self.is_stopped = true;
    }

    /// The steps up to the last write, if the pass has written and still has a write to send. A step
    /// in flight is never sent again.
    pub fn steps_to_finish(
        &self,
        steps: &[FlowStep],
        is_write: impl Fn(&FlowStep) -> bool,
    ) -> Option<Range<usize>> {
        let has_written = self.ended.iter().any(|ended| is_write(&steps[ended.index]));
        let last = steps.iter().rposition(is_write).filter(|last| *last >= self.index)?;
        let can_continue = !self.is_stopped && self.in_flight_since.is_none();
        (has_written && can_continue).then_some(self.index..last + 1)
    }

    /// When the think time began in which the pass is. `None` while it polls.
    pub fn thinking_since(&self) -> Option<Micros> {
        self.tries.is_none().then_some(self.ended_at)
    }

    /// The ended steps, and as aborted the one that has begun, with its time until `now`.
    pub fn into_samples(self, steps: &[FlowStep], now: Micros) -> Vec<StepSample> {
        let begun = self.polled_since().or(self.in_flight_since).map(|since| {
            let tries =
                self.tries.map_or(0, |it| it.count) + u32::from(self.in_flight_since.is_some());
            StepSample {
                index: self.index,
                outcome: RequestOutcome::Aborted,
                status: 0,
                time: now.since(since),
                tries: steps[self.index].retry.map(|_| tries),
            }
        });
        let mut samples = self.ended;
        samples.extend(begun);
        samples
    }

    /// Whether it has reached the end of the flow, perhaps past failed steps.
    pub fn is_at_end(&self, steps: &[FlowStep]) -> bool {
        self.index == steps.len() && !self.is_stopped
    }

    pub fn ended_steps(&self) -> &[StepSample] {
        &self.ended
    }

    /// That of the last step that was sent, if it has its own.
    pub fn last_think_time(&self, steps: &[FlowStep]) -> Option<ThinkTime> {
        steps[self.ended.last()?.index].think
    }
}

impl StepSample {
    /// An aborted request says nothing about the server, and only cuts its pass off.
    pub fn is_failure(&self) -> bool {
        !matches!(self.outcome, RequestOutcome::Ok | RequestOutcome::Aborted)
    }
}

#[cfg(test)]
mod tests {
    use fwit_plan::plan::serialization::parse_plan;

    use super::Readiness::{Final, NotYet, TooLate};
    use super::*;

    /// Each request takes 10 ms, and gets the next of `responses`. Returns what has happened.
    fn follow(steps: &str, responses: &[(RequestOutcome, Readiness)]) -> String {
        let yaml = format!("url: http://a\nsteps: [{steps}]");
        let plan = parse_plan(&fwit_plan::yaml::to_json_text(&yaml).unwrap()).unwrap();
        let steps = &plan.cluster.protocol.flows()[0].steps;
        let (mut cursor, mut now, mut log) = (PassCursor::default(), Micros::ZERO, Vec::new());
        let mut responses = responses.iter();
        loop {
            match cursor.next_instruction(steps) {
                Instruction::End => return log.join(", "),
                Instruction::Skip { index, supplier } => {
                    log.push(format!("skip {index} for {supplier}"));
                }
                Instruction::Send { index, pause, .. } => {
                    if let Some(Pause::Until(at)) = pause {
                        now = now.max(at);
                    }
                    log.push(format!("{index} at {}", now.as_millis()));
                    cursor.begin_try(&steps[index], now);
                    assert_eq!(cursor.steps_to_finish(steps, |_| true), None);
                    let (&(outcome, readiness), due) = (responses.next().unwrap(), now);
                    now += Micros(10_000);
                    let end = TryEnd { outcome, readiness, status: 200, node: 0, due, done: now };
                    if let Some(StepSample { time, tries: Some(tries), .. }) =
                        cursor.end_try(&steps[index], end)
                    {
                        log.push(format!("{tries} tries in {}", time.as_millis()));
                    }
                }
            }
        }
    }

    #[test]
    fn steps_are_sent_repeated_and_skipped_by_their_options() {
        let (ok, failed) = ((RequestOutcome::Ok, Final), (RequestOutcome::Unavailable, Final));
        let (waits, late) = ((RequestOutcome::Ok, NotYet), (RequestOutcome::WrongAnswer, TooLate));
        let poll = "{get: /a, expect: {is: x}, retry: {every: 100ms, for: 250ms}}, get: /b";
        let goes_on = "{get: /a, capture: {x: /x}, on_failure: continue}, \
                       {get: '/${x}', capture: {y: /y}}, {get: /c, expect: {is: '${y}'}}, get: /d";
        for (steps, responses, expected) in [
            ("get: /a, get: /b", &[ok, ok][..], "0 at 0, 1 at 10"),
            ("get: /a, get: /b", &[failed], "0 at 0"),
            (poll, &[waits, ok, ok], "0 at 0, 0 at 100, 2 tries in 110, 1 at 110"),
            (poll, &[waits, failed], "0 at 0, 0 at 100, 2 tries in 110"),
            (
                poll,
                &[waits, waits, waits, late],
                "0 at 0, 0 at 100, 0 at 200, 0 at 250, 4 tries in 260",
            ),
            (goes_on, &[ok; 4], "0 at 0, 1 at 10, 2 at 20, 3 at 30"),
            (goes_on, &[failed, ok], "0 at 0, skip 1 for 0, skip 2 for 1, 3 at 10"),
            (goes_on, &[(RequestOutcome::Aborted, Final)], "0 at 0"),
        ] {
            assert_eq!(follow(steps, responses), expected);
        }
    }
}
