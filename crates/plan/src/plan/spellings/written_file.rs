//! Reads a file that a person wrote, and remembers where its fields were before they got their
//! saved names.

use serde::de::DeserializeOwned;
use serde_json::{Map, Value, json};

use super::advice::{describe_json_error, to_dotted};
use super::{
    Conversion, EXPERIMENT_SPELLINGS, PLAN_SPELLINGS, Spelling, find_spelling, for_each_object,
    implied_load_fields, join_path, written_path,
};
use crate::json;
use crate::plan::fields::{OPEN_MODEL, PlanFieldKind, scalar_fields};
use crate::plan::problem::ValidationProblem;

/// A file that people may have written, with all spellings replaced.
#[derive(Debug)]
pub struct WrittenFile<'t> {
    text: &'t [u8],
    /// Saved and written paths, outer ones first. Each saved path has the saved names of its
    /// parents.
    renamed: Vec<(String, String)>,
    is_changed: bool,
    problems: Vec<ValidationProblem>,
}

impl<'t> WrittenFile<'t> {
    pub fn new(text: &'t [u8]) -> WrittenFile<'t> {
        WrittenFile { text, renamed: Vec::new(), is_changed: false, problems: Vec::new() }
    }

    /// Reads the text as a plan file.
    pub fn read_plan<T: DeserializeOwned>(&mut self) -> Result<T, Vec<ValidationProblem>> {
        self.read(|file, root| file.normalize_plan(root, ""))
    }

    /// Reads the text as an experiment file.
    pub fn read_experiment<T: DeserializeOwned>(&mut self) -> Result<T, Vec<ValidationProblem>> {
        self.read(|file, root| {
            file.remove_schema(root);
            EXPERIMENT_SPELLINGS.iter().for_each(|spelling| file.respell(root, "", spelling));
            if let Some(base) = root.get_mut("base") {
                file.normalize_plan(base, "base");
            }
            for_each_object(root, "", "arms.*.changes", &mut |changes, path| {
                file.normalize_changes(changes, path);
            });
        })
    }

    fn read<T: DeserializeOwned>(
        &mut self,
        normalize: impl FnOnce(&mut Self, &mut Value),
    ) -> Result<T, Vec<ValidationProblem>> {
        let mut root: Value = json::parse_object(self.text).map_err(|error| {
            vec![ValidationProblem::new("", format!("This is not JSON: {error}."))]
        })?;
        normalize(self, &mut root);
        // `root` has only the last of two equal keys.
        if let Some(field) =
            self.is_changed.then(|| json::find_duplicate_field(self.text)).flatten()
        {
            self.problems
                .push(ValidationProblem::new(to_dotted(&field), "is given twice: remove one"));
        }
        let problems = std::mem::take(&mut self.problems);
        if !problems.is_empty() {
            return Err(self.locate(problems));
        }
        let read =
            if self.is_changed { json::from_value(&root) } else { json::parse_json(self.text) };
        read.map_err(|error| self.locate(vec![describe_json_error(error)]))
    }

    /// Gives the problems the names and the lines that their fields have in the text.
    pub fn locate(&self, mut problems: Vec<ValidationProblem>) -> Vec<ValidationProblem> {
        /// Each line costs a pass over the text.
        const MAX_LOCATED_PROBLEMS: usize = 100;
        let has_lines = self.text.trim_ascii_end().contains(&b'\n');
        for problem in problems.iter_mut().take(MAX_LOCATED_PROBLEMS) {
            for (saved, written) in self.renamed.iter().rev() {
                let rest = problem.field.strip_prefix(saved.as_str());
                if let Some(rest) = rest.filter(|rest| rest.is_empty() || rest.starts_with('.')) {
                    problem.field = format!("{written}{rest}");
                }
            }
            let name = problem.field.rsplit('.').next().unwrap_or_default();
            if memchr::memmem::find(self.text, name.as_bytes()).is_none() {
                problem.field = written_path(&problem.field);
            }
            problem.line = json::line_of_field(self.text, &problem.field).filter(|_| has_lines);
        }
        problems
    }

    fn remove_schema(&mut self, root: &mut Value) {
        self.is_changed |=
            root.as_object_mut().and_then(|root| root.shift_remove("$schema")).is_some();
    }

    fn normalize_plan(&mut self, plan: &mut Value, prefix: &str) {
        self.remove_schema(plan);
        let stages = plan.pointer("/load/stages").and_then(Value::as_array);
        let has_rate = stages
            .into_iter()
            .flatten()
            .chain(plan.get("load"))
            .any(|part| part.get("rate").is_some());
        PLAN_SPELLINGS.iter().for_each(|spelling| self.respell(plan, prefix, spelling));
        for path in ["cluster.nodes", "thresholds", "chaos"] {
            if let Some(list) = plan.pointer_mut(&format!("/{}", path.replace('.', "/"))) {
                self.normalize_list(path, list);
            }
        }
        self.normalize_whole_numbers(plan);

        let Some(Value::Object(load)) = plan.get_mut("load") else { return };
        let has_requests = load.get("requests").is_some_and(|requests| requests != 0);
        if has_rate {
            self.add_implied_fields(load, "load.rate_per_s");
        }
        if has_requests {
            self.add_implied_fields(load, "load.requests");
        }
    }

    /// Programs may write a whole number as `10.0`.
    fn normalize_whole_numbers(&mut self, plan: &mut Value) {
        for field in scalar_fields().filter(|field| field.kind == PlanFieldKind::Integer) {
            let value = plan.pointer_mut(&format!("/{}", field.path.replace('.', "/")));
            if let Some(value) = value.filter(|value| value.is_f64())
                && let Ok(whole) = value.as_f64().unwrap_or_default().to_string().parse::<u32>()
            {
                *value = whole.into();
                self.is_changed = true;
            }
        }
    }

    fn add_implied_fields(&mut self, load: &mut Map<String, Value>, shorthand: &str) {
        for (field, value) in implied_load_fields(shorthand) {
            load.entry(field).or_insert(value);
        }
        self.is_changed = true;
    }

    /// A node may be a URL. YAML reads an unquoted `at 5s: pause leader` as an object.
    fn normalize_list(&mut self, path: &str, list: &mut Value) {
        for item in list.as_array_mut().into_iter().flatten() {
            *item = match (path, &*item) {
                ("cluster.nodes", Value::String(url)) => json!({ "url": url }),
                ("thresholds" | "chaos", Value::Object(pair)) => match pair.iter().next() {
                    Some((when, Value::String(what))) if pair.len() == 1 => {
                        format!("{when}: {what}").into()
                    }
                    _ => continue,
                },
                _ => continue,
            };
            self.is_changed = true;
        }
    }

    fn respell(&mut self, root: &mut Value, prefix: &str, spelling: &Spelling) {
        let Spelling { object: pattern, written, saved, conversion } = *spelling;
        for_each_object(root, prefix, pattern, &mut |object, path| {
            self.rename(object, path, written, saved, conversion);
            // The saved name may have a unit in its value too: `"duration_s": "2m"`.
            if object.get(saved).is_some_and(Value::is_string)
                && !matches!(conversion, Conversion::None | Conversion::Negation)
            {
                self.rename(object, path, saved, saved, conversion);
            }
        });
    }

    fn rename(
        &mut self,
        object: &mut Map<String, Value>,
        path: &str,
        written: &str,
        saved: &str,
        conversion: Conversion,
    ) {
        let Some(value) = object.shift_remove(written) else { return };
        self.is_changed = true;
        let converted = match object.contains_key(saved) {
            true => Err(format!("is the same setting as “{saved}”: remove one of them")),
            false => conversion.apply(&value),
        };
        match converted {
            Ok(value) => {
                object.insert(saved.into(), value);
                self.renamed.push((join_path(path, saved), join_path(path, written)));
            }
            Err(message) => {
                self.problems.push(ValidationProblem::new(join_path(path, written), message));
            }
        }
    }

    /// The keys of a variant's changes are paths.
    fn normalize_changes(&mut self, changes: &mut Map<String, Value>, path: &str) {
        let has_rate = ["rate", "load.rate"].iter().any(|name| changes.contains_key(*name));
        for written in Vec::from_iter(changes.keys().cloned()) {
            if let Some((saved, conversion)) = find_spelling(&written) {
                self.rename(changes, path, &written, &saved, conversion);
            }
        }
        if has_rate {
            changes.entry("load.model").or_insert(OPEN_MODEL.into());
        }
        changes.iter_mut().for_each(|(path, value)| self.normalize_list(path, value));
    }
}
