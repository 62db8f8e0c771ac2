//! Selections and exports of the runs that the user looks at. Each file is read only once.

use std::cell::RefCell;

use fwit_export::{Choice, Exported, Form, export};
use fwit_messages::run_cache::RunCache;
use fwit_messages::{ExportedFile, LINK, Opened, RunKey};
use fwit_report::run::pairs::{Pairs, rename};
use fwit_report::run::select::{Selected, Selection, part, select};
use fwit_report::run::{link, summary};
use fwit_run::read;
use fwit_run::wire::RunFile;

/// The files that were used most recently. If a file is missing here, the page sends it with the
/// request.
#[derive(Default)]
pub struct Files {
    runs: RefCell<RunCache<RunFile>>,
}

impl Files {
    /// The numbers of a part of a run.
    ///
    /// # Errors
    /// When the file is invalid, or it is neither here nor in the request.
    pub fn select(
        &self,
        key: &RunKey,
        json: Option<String>,
        selection: &Selection,
    ) -> Result<Selected, String> {
        self.with(key, json, |file| Ok(select(file, selection)))
    }

    /// A part of a run as a run.
    pub fn part(
        &self,
        key: &RunKey,
        json: Option<String>,
        selection: &Selection,
    ) -> Result<Opened, String> {
        self.with(key, json, |file| Ok(super::opened(&part(file, selection))))
    }

    /// A run with the baseline's names for its operations.
    pub fn paired(
        &self,
        key: &RunKey,
        json: Option<String>,
        pairs: &Pairs,
    ) -> Result<Opened, String> {
        let mut file = self.with(key, json, |file| Ok(file.clone()))?;
        rename(&mut file, pairs);
        Ok(super::opened(&file))
    }

    /// A run in another format.
    ///
    /// # Errors
    /// As [`Files::select`]; or the run lacks the data for the format.
    pub fn export(
        &self,
        key: &RunKey,
        json: Option<String>,
        form: &str,
    ) -> Result<ExportedFile, String> {
        if form == LINK {
            return self.with(key, json, |file| {
                let text = link::to_link(file).map_err(|error| error.to_string())?;
                Ok(ExportedFile { name: String::new(), mime: "text/plain".into(), text })
            });
        }
        let form = Form::of_name(form).ok_or_else(|| format!("“{form}” is no form of a run."))?;
        self.with(key, json, |file| {
            let view = summary::view(file);
            let document = export(form, file, &view, &Choice::default());
            let Exported { name, mime, text } = document.map_err(|error| error.to_string())?;
            Ok(ExportedFile { name, mime: mime.into(), text })
        })
    }

    fn with<R>(
        &self,
        key: &RunKey,
        json: Option<String>,
        make: impl FnOnce(&RunFile) -> Result<R, String>,
    ) -> Result<R, String> {
        let mut runs = self.runs.borrow_mut();
        if let Some(json) = json {
            let file = read(json.as_bytes()).map_err(|error| error.to_string())?;
            runs.keep(key.clone(), json.len(), file);
        }
        let result = match runs.get(key) {
            Some(file) => make(file),
            None => Err("The run is not at hand any more: open it again.".into()),
        };
        // The page removes the run from its list too.
        result.inspect_err(|_| runs.forget(key))
    }
}

pub fn k6_script(plan_json: &str) -> Result<(ExportedFile, Vec<String>), String> {
    let script =
        fwit_export::k6::script(&super::plan(plan_json)?).map_err(|error| error.to_string())?;
    let mime = "text/javascript;charset=utf-8".into();
    Ok((ExportedFile { name: script.name, mime, text: script.text }, script.left_out))
}
