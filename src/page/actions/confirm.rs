//! Asks the user before a load that would disturb another tab's run, or change existing records.

use fwit_view_model::run::messages::other_tab_running_warning;
use leptos::prelude::*;

use super::{PageActions, RunEndCallback};

/// What may keep a load from starting at once.
pub(super) struct StartGuard {
    pub allows_other_tabs: bool,
    /// What a user must confirm.
    pub warning: Option<String>,
    /// Only a script has it. A script is never asked: it starts, or gets an error.
    pub on_end: Option<RunEndCallback>,
}

impl PageActions {
    /// Calls `begin`, with the guard's `on_end`, once the guard allows it.
    pub(super) fn start_or_ask(
        self,
        guard: StartGuard,
        begin: impl Fn(Option<RunEndCallback>) -> Result<(), String> + Send + Sync + 'static,
    ) {
        let StartGuard { allows_other_tabs, warning, on_end } = guard;
        self.engine.show_pending_start();
        leptos::task::spawn_local(async move {
            let busy = if allows_other_tabs { None } else { self.other_tab_warning().await };
            let was_cancelled = self.engine.take_pending_start_cancelled();
            if on_end.is_none() && (warning.is_some() || busy.is_some()) {
                let question = Vec::from_iter(warning.into_iter().chain(busy)).join(" ");
                return self.ask_before_start(question, move || begin(None));
            }
            let started = match busy {
                Some(busy) => {
                    Err(format!("{busy} Stop it there first, or give the option `beside: true`."))
                }
                None => begin(on_end.clone()),
            };
            match (started, on_end) {
                (Ok(()), _) if was_cancelled => self.engine.stop(),
                (Ok(()), _) => {}
                (Err(message), Some(on_end)) => on_end(Err(message.into())),
                (Err(message), None) => self.notices.show_error(message),
            }
        });
    }

    async fn other_tab_warning(self) -> Option<String> {
        let is_own = |id: &str| self.engine.was_run_in_this_tab(id);
        let name = self.library.run_name_in_other_tab(is_own).await?;
        Some(other_tab_running_warning(&name))
    }

    fn ask_before_start(
        self,
        question: String,
        begin: impl Fn() -> Result<(), String> + Send + Sync + 'static,
    ) {
        let start = Callback::new(move |()| {
            self.notices.ok_or_show_error(begin());
        });
        let cancel = Callback::new(|()| {});
        let answers = vec![("Start anyway".into(), start), ("Cancel".into(), cancel)];
        self.notices.show_question(question, answers);
    }
}
