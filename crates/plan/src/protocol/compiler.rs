//! The state of compiling one protocol. The modules `compile_*` add the methods for its parts.

use std::collections::BTreeMap;

use super::file::ProtocolFile;
use super::header_sets::HeaderSets;
use super::named_pools::NamedPools;
use super::placeholder::{PlaceholderScope, TemplateVariable};
use super::setup_values::SetupValues;

/// What the section of a file that a request is in allows it.
#[derive(Clone, Default)]
pub(super) struct RequestContext {
    pub placeholders: PlaceholderScope,
    /// Of the API key, a fault's target and a stream's position, the one that exists here.
    pub special_variable: Option<TemplateVariable>,
    /// The names that the steps of flows supply.
    pub pass_names: Vec<String>,
    /// Whether a text body is escaped according to its content type.
    pub escapes_text_bodies: bool,
    /// Those of the protocol's headers that the request gets.
    pub shared_headers: BTreeMap<String, String>,
}

pub(super) struct ProtocolCompiler {
    /// Field paths and messages, in the order in which they are reported.
    problems: Vec<(String, String)>,
    browser_problems: Vec<(String, String)>,
    version: u32,
    keeps_cookies: bool,
    /// It differs from that of a status request only during [`ProtocolCompiler::with_context`].
    context: RequestContext,
    pub header_sets: HeaderSets,
    pub setup_values: SetupValues,
    /// Empty until the operations are compiled.
    pub named_pools: NamedPools,
}

impl ProtocolCompiler {
    /// `version` is the one that the file needs, which may be above the one that it states.
    pub fn new(file: &ProtocolFile, version: u32) -> ProtocolCompiler {
        ProtocolCompiler {
            problems: Vec::new(),
            browser_problems: Vec::new(),
            version,
            keeps_cookies: file.cookies,
            context: RequestContext {
                shared_headers: file.headers.clone(),
                ..RequestContext::default()
            },
            header_sets: HeaderSets::default(),
            setup_values: SetupValues::new(file),
            named_pools: NamedPools::default(),
        }
    }

    pub fn version(&self) -> u32 {
        self.version
    }

    pub fn keeps_cookies(&self) -> bool {
        self.keeps_cookies
    }

    pub fn context(&self) -> &RequestContext {
        &self.context
    }

    /// Compiles something in another context, and then returns to the current one.
    pub fn with_context<T>(
        &mut self,
        context: RequestContext,
        compile: impl FnOnce(&mut Self) -> T,
    ) -> T {
        let outer = std::mem::replace(&mut self.context, context);
        let compiled = compile(self);
        self.context = outer;
        compiled
    }

    /// Compiles something that may use this [special variable](RequestContext::special_variable).
    pub fn with_variable<T>(
        &mut self,
        variable: TemplateVariable,
        compile: impl FnOnce(&mut Self) -> T,
    ) -> T {
        let context = RequestContext { special_variable: Some(variable), ..self.context.clone() };
        self.with_context(context, compile)
    }

    pub fn add_problem(&mut self, field: &str, message: impl Into<String>) {
        self.problems.push((field.to_string(), message.into()));
    }

    /// Records something that only a native run can send.
    pub fn add_browser_problem(&mut self, field: &str, message: &str) {
        self.browser_problems
            .push((field.into(), format!("{message}. The CLI sends it with --native")));
    }

    pub fn add_cookie_problem(&mut self, field: &str) {
        let message = "a page can't read cookies, or keep them apart for its clients. Send the load with the native engine: `fwit serve --native`, or `fwit run --native`";
        self.browser_problems.push((field.into(), message.into()));
    }

    /// Returns the value, or adds the error to the problems.
    pub fn ok_or_report<T>(&mut self, field: &str, result: Result<T, String>) -> Option<T> {
        result.map_err(|message| self.add_problem(field, message)).ok()
    }

    pub fn take_browser_problems(&mut self) -> Vec<(String, String)> {
        std::mem::take(&mut self.browser_problems)
    }

    /// Returns what was compiled, unless there was a problem.
    pub fn finish<T>(self, compiled: Option<T>) -> Result<T, Vec<(String, String)>> {
        match compiled {
            Some(compiled) if self.problems.is_empty() => Ok(compiled),
            _ => Err(self.problems),
        }
    }
}
