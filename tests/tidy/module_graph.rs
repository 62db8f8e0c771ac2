//! Finds files of one crate that import each other. Paths inside macros are not seen.

use std::collections::{BTreeMap, BTreeSet};
use std::fs;
use std::path::Path;

use syn::visit::{self, Visit};
use syn::{Attribute, ItemMod, ItemUse, UseTree, Visibility};

/// The segments below the crate's root.
type ModulePath = Vec<String>;
type Graph = BTreeMap<ModulePath, BTreeSet<ModulePath>>;

/// The text of each file in a `src` folder, without the files of tests.
pub fn read_modules(folder: &Path) -> BTreeMap<ModulePath, String> {
    let mut modules = BTreeMap::new();
    for entry in fs::read_dir(folder).unwrap() {
        let path = entry.unwrap().path();
        let name = path.file_stem().unwrap().to_string_lossy().into_owned();
        if path.is_dir() {
            for (inner, text) in read_modules(&path) {
                modules.insert([vec![name.clone()], inner].concat(), text);
            }
        } else if path.extension().is_some_and(|extension| extension == "rs")
            && !name.ends_with("tests")
        {
            let module = if ["mod", "lib", "main"].contains(&name.as_str()) {
                Vec::new()
            } else {
                vec![name]
            };
            modules.insert(module, fs::read_to_string(&path).unwrap());
        }
    }
    modules
}

/// One cycle that needs no import between a module and its descendant: `a → b → a`.
pub fn find_cycle(modules: &BTreeMap<ModulePath, String>) -> Option<String> {
    let files = BTreeMap::from_iter(
        modules.iter().map(|(module, text)| (module.clone(), PathsInFile::read(text))),
    );
    let mut graph = Graph::new();
    for (module, file) in &files {
        let targets = file.used.iter().filter_map(|path| defining_module(&files, module, path));
        let is_relative =
            |target: &ModulePath| target.starts_with(module) || module.starts_with(target);
        graph.insert(module.clone(), targets.filter(|target| !is_relative(target)).collect());
    }
    let mut finished = BTreeSet::new();
    let cycle = graph.keys().find_map(|start| search(&graph, &mut vec![start], &mut finished))?;
    Some(Vec::from_iter(cycle.iter().map(|module| module.join("::"))).join(" → "))
}

/// Searches depth first from the last module of `trail`. No cycle starts at a `finished` module.
fn search<'a>(
    graph: &'a Graph,
    trail: &mut Vec<&'a ModulePath>,
    finished: &mut BTreeSet<&'a ModulePath>,
) -> Option<Vec<&'a ModulePath>> {
    let (&module, earlier) = trail.split_last()?;
    if let Some(start) = earlier.iter().position(|other| *other == module) {
        return Some(trail[start..].to_vec());
    }
    if finished.contains(module) {
        return None;
    }
    for target in &graph[module] {
        trail.push(target);
        if let Some(cycle) = search(graph, trail, finished) {
            return Some(cycle);
        }
        trail.pop();
    }
    finished.insert(module);
    None
}

/// Follows a path that is written in `from`, also through re-exports. `None` for another crate.
fn defining_module(
    files: &BTreeMap<ModulePath, PathsInFile>,
    from: &ModulePath,
    path: &[String],
) -> Option<ModulePath> {
    let mut module = from.clone();
    for (position, segment) in path.iter().enumerate() {
        let child = [&module[..], std::slice::from_ref(segment)].concat();
        match segment.as_str() {
            "crate" => module.clear(),
            "super" => drop(module.pop()),
            "self" => {}
            _ if files.contains_key(&child) => module = child,
            _ if position == 0 => return None,
            _ => {
                let reexport =
                    files.get(&module)?.reexported.iter().find(|path| path.last() == Some(segment));
                return reexport
                    .and_then(|path| defining_module(files, &module, path))
                    .or(Some(module));
            }
        }
    }
    Some(module)
}

#[derive(Default)]
struct PathsInFile {
    used: Vec<Vec<String>>,
    reexported: Vec<Vec<String>>,
}

impl PathsInFile {
    fn read(text: &str) -> PathsInFile {
        let mut paths = PathsInFile::default();
        paths.visit_file(&syn::parse_file(text).unwrap());
        paths
    }
}

impl Visit<'_> for PathsInFile {
    fn visit_item_mod(&mut self, item: &ItemMod) {
        if !is_for_tests(&item.attrs) {
            visit::visit_item_mod(self, item);
        }
    }

    fn visit_item_use(&mut self, item: &ItemUse) {
        match item.vis {
            _ if is_for_tests(&item.attrs) => {}
            Visibility::Inherited => self.used.extend(flatten(&item.tree)),
            _ => self.reexported.extend(flatten(&item.tree)),
        }
    }

    /// `pub(in path)` imports nothing.
    fn visit_visibility(&mut self, _: &Visibility) {}

    fn visit_path(&mut self, path: &syn::Path) {
        self.used.push(path.segments.iter().map(|segment| segment.ident.to_string()).collect());
        visit::visit_path(self, path);
    }
}

fn is_for_tests(attributes: &[Attribute]) -> bool {
    let mut conditions = attributes.iter().filter(|attribute| attribute.path().is_ident("cfg"));
    conditions
        .any(|condition| condition.parse_args::<syn::Ident>().is_ok_and(|name| name == "test"))
}

/// `a::{b, c::d}` becomes `a::b` and `a::c::d`.
fn flatten(tree: &UseTree) -> Vec<Vec<String>> {
    match tree {
        UseTree::Path(path) => {
            let with_prefix = |rest| [vec![path.ident.to_string()], rest].concat();
            flatten(&path.tree).into_iter().map(with_prefix).collect()
        }
        UseTree::Name(name) => vec![vec![name.ident.to_string()]],
        UseTree::Rename(rename) => vec![vec![rename.ident.to_string()]],
        UseTree::Glob(_) => vec![Vec::new()],
        UseTree::Group(group) => group.items.iter().flat_map(flatten).collect(),
    }
}
