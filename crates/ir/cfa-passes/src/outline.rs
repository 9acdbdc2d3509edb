// SPDX-License-Identifier: Apache-2.0
//! A module that has the sources and the functions of a program, but no operations.
//!
//! Lowering a large program for proofs takes seconds. Its outline is enough to report what runs have found by then.

use cfa::{Exprs, FuncId, Function, Module, Op, Options, RawGraph, Source};

use crate::{Loaded, Lowered};

impl Loaded {
    /// The outline of the `module` of some `sources`. Each function with a body has an empty one.
    pub fn outline(module: &Module, sources: &[Source], options: &Options) -> Self {
        let (mut graph, mut funcs) = (RawGraph::default(), Vec::new());
        for (index, function) in module.funcs.iter().enumerate() {
            let is_known =
                index == module.main.index() || (function.span.file as usize) < module.library;
            let body = function.body.filter(|_| is_known).map(|_| {
                let [entry, exit] = [(); 2].map(|()| graph.node(FuncId::new(index), true));
                graph.edge(entry, exit, Op::Skip, function.span);
                cfa::Body { entry, exit }
            });
            funcs.push(Function { params: Vec::new(), ret: None, body, ..function.clone() });
        }
        let start = funcs[module.main.index()].body.expect("the main function has a body").entry;
        let module = Module {
            machine: module.machine,
            exprs: Exprs::new(),
            vars: Vec::new(),
            funcs,
            objects: Vec::new(),
            graph,
            start,
            main: module.main,
            names: Default::default(),
            library: module.library,
            has_kernel: false,
            has_argument_strings: false,
            pointers: Default::default(),
            records: Default::default(),
            members: Default::default(),
            member_pointers: Default::default(),
            jump_targets: Default::default(),
            alignments: Default::default(),
            behaviours: Default::default(),
            library_variables: Default::default(),
            maps_code: false,
            standard_streams: Vec::new(),
            stream_allocator: None,
            thread_locals: Vec::new(),
            device_memory: Vec::new(),
            unplaced: Default::default(),
        };
        // No pass is to add a check.
        let plain = Options {
            machine: options.machine,
            line_markers: options.line_markers,
            ..Options::default()
        };
        let lowered = Lowered {
            module,
            annotations: Default::default(),
            sites: Default::default(),
            options: plain,
            sources: sources.to_vec(),
            assumptions: Vec::new(),
            relied_on: Vec::new(),
            one_order: None,
            loop_statements: Vec::new(),
            undefined: Vec::new(),
            drafts: Default::default(),
            declarations: Vec::new(),
        };
        let loaded = lowered.load(Box::new(|_, _| Default::default()));
        loaded.expect("the module accesses no memory").with_options(options)
    }
}
