//! Opens files that were picked, dropped, pasted, or named by a link.

use std::collections::{BTreeMap, BTreeSet};
use std::sync::Arc;

use leptos::prelude::*;

use super::{Actions, IDS_TRIED};
use crate::browser::files::{FOLDER_MAX, Picked};
use crate::browser::links::fetch_blob;
use crate::browser::store::StoreError;
use crate::page::state::{Ambiguous, Item, go};
use fwit_messages::{Opened as OpenedRun, OpenedItem};
use fwit_model::plan::wire;
use fwit_present::library::Card;
use fwit_present::library_edit::Edit;
use fwit_present::route::{Prefill, Route};
use fwit_run::rename::{free_id, rename, same_run, with_id};

/// Maximum number of files whose errors are shown one by one.
const ERRORS_SHOWN: usize = 5;
/// Maximum number of opened runs that are shown side by side. The library has the others.
const SIDE_BY_SIDE: usize = 12;

/// The result of opening some files.
#[derive(Default)]
pub struct Opened {
    /// Where the opened items are shown.
    pub routes: Vec<Route>,
    /// The files that could not be opened, and why.
    pub errors: Vec<(String, String)>,
    /// Whether the user cancelled it.
    pub cancelled: bool,
}

fn can_be_read_in_another_way(run: &OpenedRun) -> bool {
    run.view.source.as_ref().is_some_and(|source| !source.readings.is_empty())
}

impl Actions {
    /// Opens files that the user picked, dropped or pasted. Runs are added to the library, and a
    /// plan fills the form. If a file can't be read, an error is shown, and the other files are
    /// still read.
    pub fn import(self, files: Vec<Picked>) {
        if files.len() >= FOLDER_MAX {
            self.notices.wrong(format!("Of these files only the first {FOLDER_MAX} are opened."));
        }
        leptos::task::spawn_local(async move {
            let opened = self.open_all(Picked::together(&files), &[], &[]).await;
            self.show(opened, false);
        });
    }

    /// Reads the file of a run again with another setting, and replaces the run by the result.
    pub fn read_again(self, id: &str, reading: &str) {
        let Some(was) = self.imports.file_of(id) else {
            return self.notices.wrong("Open the file again: this page no longer has it.");
        };
        let readings = [was.readings, vec![reading.to_string()]].concat();
        leptos::task::spawn_local(async move {
            let opened = self.open_all(vec![was.file], &[], &readings).await;
            let now: Vec<String> = opened.routes.iter().map(ToString::to_string).collect();
            let replaced = |card: &Card| {
                let route = Route::Result(card.id.clone()).to_string();
                was.ids.contains(&card.id) && !now.contains(&route)
            };
            if !now.is_empty() {
                let cards = self.library.cards.get_untracked().unwrap_or_default();
                let old: Vec<Card> = cards.into_iter().filter(replaced).collect();
                self.notices.check(self.library.delete(&old).await);
            }
            self.show(opened, false);
        });
    }

    /// Opens files from links, and shows them. `titles` may have a name for each.
    pub async fn import_links(self, links: &[String], titles: &[String]) {
        let (mut files, mut names) = (Vec::new(), Vec::new());
        let mut opened = Opened::default();
        for (i, link) in links.iter().enumerate() {
            match fetch_blob(link).await {
                Ok(blob) => {
                    let path = link.split(['?', '#']).next().unwrap_or(link);
                    let last = path.rsplit('/').find(|part| !part.is_empty()).unwrap_or(link);
                    // The last part of a `data:` address is a piece of the file, not a name.
                    let name = if link.starts_with("data:") { "link" } else { last };
                    files.push(Picked::blob(name, blob));
                    names.push(titles.get(i).cloned().unwrap_or_default());
                }
                Err(error) => opened.errors.push((link.clone(), error)),
            }
        }
        let read = self.open_all(files, &names, &[]).await;
        opened.errors.extend(read.errors);
        opened.routes = read.routes;
        opened.cancelled = read.cancelled;
        self.show(opened, true);
    }

    /// Opens files and saves their items. `titles` that are not empty name the first run of each
    /// file. `readings` say how to read what a file leaves open.
    pub async fn open_all(
        self,
        files: Vec<Picked>,
        titles: &[String],
        readings: &[String],
    ) -> Opened {
        let mut opened = Opened::default();
        let picked = files.clone();
        let mut ambiguous: BTreeMap<usize, Vec<String>> = BTreeMap::new();
        let mut titles = titles.to_vec();
        let cancelled = self
            .imports
            .read(files, readings, async |(place, name, item)| {
                let item = match item {
                    Ok(OpenedItem::Run(run)) => {
                        let mut run = *run;
                        let title = titles.get_mut(place).map(std::mem::take).unwrap_or_default();
                        if !title.trim().is_empty()
                            && let Some(json) = rename(&run.json, &title)
                        {
                            run.view.name = title;
                            run.json = json;
                        }
                        Ok(Item::Run(Arc::new(run)))
                    }
                    Ok(OpenedItem::Experiment(experiment)) => {
                        Ok(Item::Experiment(Arc::new(*experiment)))
                    }
                    Ok(OpenedItem::Plan(text)) => {
                        match self.plan_into_form(&name, &text) {
                            Ok(route) => opened.routes.push(route),
                            Err(error) => opened.errors.push((name, error)),
                        }
                        return;
                    }
                    Err(error) => Err(error),
                };
                let open = matches!(&item, Ok(Item::Run(run)) if can_be_read_in_another_way(run));
                let kept = match item {
                    Ok(item) => self.add_opened(&name, item).await,
                    Err(error) => Err(error),
                };
                match kept {
                    Ok(route) => {
                        if let (true, Route::Result(id)) = (open, &route) {
                            ambiguous.entry(place).or_default().push(id.clone());
                        }
                        opened.routes.push(route);
                    }
                    Err(error) => opened.errors.push((name, error)),
                }
            })
            .await;
        for (place, ids) in ambiguous {
            if let Some(file) = picked.get(place).cloned() {
                self.imports.remember(Ambiguous { file, readings: readings.to_vec(), ids });
            }
        }
        opened.cancelled = cancelled;
        opened
    }

    /// Shows the opened items and the errors.
    fn show(self, opened: Opened, linked: bool) {
        let Opened { routes, errors, cancelled } = opened;
        if cancelled {
            self.notices.done("The opening was cancelled. What was opened until then is in Runs.");
        }
        for (name, error) in errors.iter().take(ERRORS_SHOWN) {
            self.notices.wrong(format!("“{name}” was not opened. {error}"));
        }
        if errors.len() > ERRORS_SHOWN {
            let more = errors.len() - ERRORS_SHOWN;
            self.notices.wrong(format!("{more} more files were not opened."));
        }
        let distinct: BTreeSet<String> = routes.iter().map(ToString::to_string).collect();
        let runs: Vec<String> = routes
            .iter()
            .filter_map(|route| match route {
                Route::Result(id) => Some(id.clone()),
                _ => None,
            })
            .collect();
        match routes.as_slice() {
            [] if linked => go(&Route::LIBRARY),
            [] => {}
            [route, ..] if distinct.len() == 1 => go(route),
            many => {
                let text = format!("{} runs opened.", distinct.len());
                if runs.len() != many.len() || runs.len() > SIDE_BY_SIDE {
                    self.notices.done(text);
                    go(&Route::LIBRARY);
                } else if linked {
                    self.notices.done(text);
                    go(&Route::Compare(runs.into()));
                } else {
                    let compare = Callback::new(move |()| go(&Route::Compare(runs.clone().into())));
                    self.notices.done_with(text, ("Compare them".into(), compare));
                    go(&Route::LIBRARY);
                }
            }
        }
    }

    fn plan_into_form(self, name: &str, text: &str) -> Result<Route, String> {
        let plan = wire::read(text).map_err(|problems| {
            problems.iter().map(ToString::to_string).collect::<Vec<_>>().join(" ")
        })?;
        self.plan_form.fill(&plan);
        self.notices.done(format!("The plan of “{name}” is in the form."));
        Ok(Route::Plan(Prefill::default()))
    }

    /// Opens a run's or an experiment's file and saves it. Returns where it is shown. An experiment
    /// that was not run yet fills the form.
    pub async fn open(self, name: &str, bytes: Vec<u8>) -> Result<Route, String> {
        self.add_opened(name, self.library.read(bytes).await?).await
    }

    /// Handles a run that is opened again: if the saved run has no tags and no note, it gets those
    /// of the file.
    async fn take_labels(self, stored: &Item, opened: &Item) {
        if stored.labels().is_empty() && !opened.labels().is_empty() {
            let labels = Some(opened.labels().clone());
            let was = Some(stored.labels().clone());
            let edit = Edit { name: None, labels, was };
            // Labels that another tab has changed in the meantime are kept.
            let _ = self.library.edit(stored.id(), edit).await;
        }
    }

    async fn add_opened(self, name: &str, mut item: Item) -> Result<Route, String> {
        if let Item::Experiment(experiment) = &item
            && experiment.view.ended.is_none()
        {
            self.experiment_form.fill(self.plan_form, &experiment.json)?;
            return Ok(Route::Experiment(None));
        }
        let id = item.id().to_string();
        if !fwit_present::route::is_id(&id) {
            return Err(format!(
                "Its id “{id}” has other characters than letters, digits, “-”, “_” and “.”."
            ));
        }
        if let Item::Run(run) = &item {
            for warning in &run.view.warnings {
                self.notices.wrong(format!("“{name}”: {warning}"));
            }
        }
        self.library.ready().await;
        for _ in 0..IDS_TRIED {
            let id = item.id().to_string();
            if self.library.has(&id) {
                if let Ok(stored) = self.library.item(&id).await
                    && same_run(stored.json(), item.json())
                {
                    self.take_labels(&stored, &item).await;
                    return Ok(stored.route());
                }
                // Another run has the same id. Keep both, unless the library already has both.
                for copy in (2..100).map(|n| format!("{id}-{n}")) {
                    if !self.library.has(&copy) {
                        break;
                    }
                    if let (Ok(stored), Some(renamed)) =
                        (self.library.item(&copy).await, with_id(item.json(), &copy))
                        && same_run(stored.json(), &renamed)
                    {
                        self.take_labels(&stored, &item).await;
                        return Ok(stored.route());
                    }
                }
                let free = free_id(&id, |id| self.library.has(id));
                let json = with_id(item.json(), &free).ok_or("The file has no id to change.")?;
                item = item.with_id(&free, json);
                self.notices.done(format!(
                    "There is another run with the id “{id}” here. Both are kept: this one is now \
                     “{free}”."
                ));
            }
            match self.library.add_new(item.clone()).await {
                // Another tab has just used this id. After this, the list contains it.
                Err(StoreError::Taken) => self.library.refresh().await,
                Err(error) => {
                    self.notices.wrong(format!("The run is not kept in this browser. {error}"));
                    return Ok(item.route());
                }
                Ok(()) => return Ok(item.route()),
            }
        }
        Err("Other tabs keep saving runs with the same id. Try again.".into())
    }
}
