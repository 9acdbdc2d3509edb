// SPDX-License-Identifier: Apache-2.0
//! Reads BenchExec benchmark definitions.
//!
//! Tool-info modules are Python programs, so the named tool must be described in TOML instead.
//! `requiredfiles`, `resultfiles`, `require` and tasks without a YAML definition are unsupported.

use std::collections::{BTreeMap, BTreeSet};
use std::path::Path;
use std::sync::Arc;

use anyhow::{Context, Result, ensure};
use itertools::Itertools;
use roxmltree::{Document, Node, ParsingOptions};

use crate::configuration::{Configuration, LimitTexts, Overrides, Workload};
use crate::files::{parent, stem};
use crate::task::Task;
use crate::tool::{DEFAULT_TOOL, Description, Tool};
use crate::{pattern, task};

/// Builds the jobs of the BenchExec benchmark definition `text`, which was read from `path`. Each
/// pair of run definition and task set becomes a configuration. `tools` takes precedence over
/// the built-in descriptions.
pub(crate) fn workload(
    text: &str,
    path: &Path,
    tools: &BTreeMap<String, Description>,
    overrides: &Overrides,
) -> Result<Workload> {
    let options = ParsingOptions { allow_dtd: true, ..ParsingOptions::default() };
    let document = Document::parse_with_options(text, options)?;
    let root = document.root_element();
    ensure!(root.has_tag_name("benchmark"), "the root element is not <benchmark>");
    let (tool, limits) = (find_tool(root, tools, overrides)?, overrides.limits(read_limits(root)?));
    let (benchmark, mut work) = (stem(path), Workload::default());
    for (definition, number) in elements(root, "rundefinition").zip(1..) {
        let run = definition.attribute("name").map_or(format!("{benchmark} {number}"), Into::into);
        let fill = |option: &str| {
            option.replace("${benchmark_name}", &benchmark).replace("${rundefinition_name}", &run)
        };
        let sets = elements(root, "tasks").chain(elements(definition, "tasks")).collect_vec();
        for &set in &sets {
            let name = match set.attribute("name") {
                Some(part) if sets.len() > 1 => format!("{run}.{part}"),
                _ => run.clone(),
            };
            work.columns.push(name.clone());
            if !overrides.selects_configuration(&name) {
                continue;
            }
            let scopes = [root, definition, set];
            let options = scopes.iter().flat_map(|&scope| elements(scope, "option"));
            let options = options
                .flat_map(|node| [node.attribute("name"), content(node)])
                .flatten()
                .map(fill);
            let mut configuration = Configuration::new(&tool, options.collect(), limits.clone())?;
            configuration.name = Some(name);
            let tasks = load_tasks(scopes, parent(path))?.into_iter();
            work.add(configuration, tasks.filter(|task| overrides.selects_task(task)));
        }
    }
    ensure!(!work.columns.is_empty(), "has no run definition or no tasks");
    Ok(work)
}

fn find_tool(
    root: Node,
    tools: &BTreeMap<String, Description>,
    overrides: &Overrides,
) -> Result<Arc<Tool>> {
    let name = root.attribute("tool").context("names no tool")?;
    // The module name may be qualified with its package.
    let short = name.rsplit('.').next().unwrap_or(name).replace('_', "-");
    let description = match tools.get(name).or(tools.get(&short)) {
        Some(description) => description.clone(),
        // The options of such definitions suit `cpa-verify` too.
        None if short == "cpachecker" => Description::known()[DEFAULT_TOOL].clone(),
        None => Description::known().get(&short).cloned().with_context(|| {
            format!("the tool '{name}' is not described; name a file with --describe")
        })?,
    };
    let labels = elements(root, "columns").flat_map(|columns| texts(columns, "column"));
    let program = [name, &short, DEFAULT_TOOL].into_iter().find_map(|it| overrides.program(it));
    Tool::find(description, program.as_deref(), &labels.map_into().collect_vec())
}

fn read_limits(root: Node) -> Result<LimitTexts> {
    // Some tools would read `7 s` as two arguments.
    let get = |name| root.attribute(name).map(|text| text.replace(' ', ""));
    let memory = get("memlimit").unwrap_or("4GB".into());
    Ok(LimitTexts {
        time: get("hardtimelimit").or(get("timelimit")).unwrap_or("900s".into()),
        wall: get("walltimelimit"),
        memory: if memory.parse::<u64>().is_ok() { memory + "MB" } else { memory },
        cores: get("cpuCores").map(|text| text.parse()).transpose().context("cpuCores")?,
    })
}

/// Loads the tasks of a `<tasks>` element. `scopes` lists the enclosing XML elements and then the
/// element itself; the innermost property files apply. Paths are relative to `folder`.
fn load_tasks(scopes @ [.., set]: [Node; 3], folder: &Path) -> Result<Vec<Task>> {
    let matches =
        |tag| texts(set, tag).map(|pattern| pattern::expand(folder, pattern)).flatten_ok();
    let included: Vec<_> = matches("include").chain(matches("includesfile")).try_collect()?;
    let mut excluded = task::definitions(&matches("excludesfile").collect::<Result<Vec<_>>>()?)?;
    excluded.extend(matches("exclude").flatten());
    let excluded: BTreeSet<_> = excluded.iter().flat_map(|path| path.canonicalize()).collect();
    let mut definitions = task::definitions(&included)?;
    definitions.retain(|path| path.canonicalize().is_ok_and(|path| !excluded.contains(&path)));
    let scope = scopes.into_iter().rfind(|&scope| texts(scope, "propertyfile").next().is_some());
    let mut tasks = Vec::new();
    for property in elements(scope.unwrap_or(set), "propertyfile") {
        let Some(file) = content(property) else { continue };
        let mut found = task::load(&definitions, &stem(file))?.tasks;
        if let Some(wanted) = property.attribute("expectedverdict") {
            // `false` also selects `false(subproperty)`.
            found.retain(|t| t.expected.as_ref().is_some_and(|e| e.text().starts_with(wanted)));
        }
        tasks.extend(found);
    }
    Ok(tasks)
}

fn elements<'a>(node: Node<'a, 'a>, name: &'static str) -> impl Iterator<Item = Node<'a, 'a>> {
    node.children().filter(move |child| child.has_tag_name(name))
}

fn content<'a>(node: Node<'a, 'a>) -> Option<&'a str> {
    node.text().map(str::trim).filter(|text| !text.is_empty())
}

fn texts<'a>(node: Node<'a, 'a>, name: &'static str) -> impl Iterator<Item = &'a str> {
    elements(node, name).filter_map(content)
}
