// SPDX-License-Identifier: Apache-2.0
//! What the other passes provide to [`cfa_firmware`].

use std::ops::Range;
use std::rc::Rc;

use cfa::{FuncId, Module, NodeId, Options, Sites};
use cfa_analysis::memory::{NeedsExternalsInMemory, Survey};
use cfa_firmware::{Jumps, Renaming, Software};
use rustc_hash::FxHashSet;

use crate::long_jumps::Expansion;
use crate::orders::Expansions;
use crate::survey::Surveys;
use crate::{Annotations, Local, Operand, Unsequenced, callbacks, copies};

/// The parts of the pipeline's state that adding the hardware reads or must keep up to date.
pub(crate) struct Host<'s> {
    pub(crate) annotations: &'s mut Annotations,
    pub(crate) jumps: Option<&'s mut Expansion>,
    pub(crate) expansions: &'s mut Expansions,
    pub(crate) surveys: &'s mut Surveys,
    pub(crate) options: &'s Options,
}

impl cfa_firmware::Host for Host<'_> {
    fn software(&self) -> Software {
        let Annotations { callbacks, linker, stubs, scopes, long_jumps, .. } = &*self.annotations;
        let mut escaping_pointers = Vec::new();
        for call in &callbacks.calls {
            escaping_pointers.extend(call.arguments.iter().map(|it| (call.edge, it.pointer)));
        }
        Software {
            functions: callbacks.functions.clone(),
            calls_unknown_code: !callbacks.calls.is_empty(),
            escaping_pointers,
            stubs: stubs.iter().map(|stub| stub.func).collect(),
            objects_in_sections: linker.members.iter().map(|&(_, object)| object).collect(),
            functions_with_objects: scopes.locals.values().map(|local| local.func).collect(),
            jumps: self.jumps.as_ref().map(|expansion| Jumps {
                edges: long_jumps.jumps.iter().map(|jump| jump.edge).collect(),
                targets: expansion.targets().collect(),
                in_progress: expansion.in_progress(),
                numbering: expansion.numbering.clone(),
                local_writes: expansion.local_writes.clone(),
            }),
        }
    }

    fn survey(&mut self, module: &Module) -> Result<Rc<Survey>, NeedsExternalsInMemory> {
        self.surveys.of_edges(module, self.annotations, self.options)
    }

    fn prechecked(&mut self) -> &mut FxHashSet<FuncId> {
        &mut self.annotations.prechecked
    }

    fn expand_copy(&mut self, module: &mut Module, at: usize) -> Range<usize> {
        let steps = copies::expand_unit(module, at).expect("the survey has expanded it too");
        self.expansions.insert(at, steps.clone());
        steps
    }

    fn keep_callee(&self, module: &mut Module, at: usize, callee: FuncId) {
        callbacks::keep_after(module, at, callee);
    }

    fn annotate_copies(&mut self, module: &mut Module, sites: &mut Sites, renaming: &mut Renaming) {
        if let Some(jumps) = &mut self.jumps {
            jumps.add_copies(&renaming.funcs, &renaming.vars, &renaming.nodes, &renaming.edges);
        }
        let Annotations { scopes, sequencing, stubs, lvalues, prechecked, .. } = self.annotations;
        for (address, local) in scopes.locals.clone() {
            let func = renaming.func(local.func);
            scopes.locals.insert(renaming.expr(module, address), Local { func, ..local });
        }
        for mut stub in stubs.clone() {
            let Some(&func) = renaming.funcs.get(&stub.func) else { continue };
            stub.func = func;
            for argument in &mut stub.arguments {
                argument.escape.pointer = renaming.expr(module, argument.escape.pointer);
            }
            stubs.push(stub);
        }
        for (original, image) in renaming.exprs.iter().filter(|(original, image)| original != image)
        {
            lvalues.extend(lvalues.get(original).cloned().map(|spans| (*image, spans)));
        }
        for (original, &copy) in &renaming.vars {
            scopes.declared_at.extend(scopes.declared_at.get(original).map(|&at| (copy, at)));
        }
        let node = |node: &NodeId| renaming.nodes.get(node).copied();
        let func = |func: &FuncId| renaming.funcs.get(func).copied();
        extend(&mut scopes.block_variables, |(var, block)| {
            Some((*renaming.vars.get(var)?, *block))
        });
        extend(&mut scopes.returns, node);
        extend(&mut sites.calls, |(name, at, span)| Some((name.clone(), node(at)?, *span)));
        extend(&mut sites.labels, |(name, at)| Some((name.clone(), node(at)?)));
        extend(&mut sites.marks, |(mark, at, span)| Some((*mark, node(at)?, *span)));
        extend(prechecked, func);
        extend(&mut sequencing.exiting, func);
        extend(&mut sequencing.sorts, |(sort, any)| Some((func(sort)?, func(any)?)));
        extend(&mut sequencing.argument_arrays, |array| renaming.objects.get(array).copied());
        extend(&mut sequencing.edges, |operands| {
            let copy = |edges| copied_edges(renaming, edges).filter(|copy| !copy.is_empty());
            let (left, right) = (copy(&operands.left)?, copy(&operands.right)?);
            Some(cfa::UnsequencedEdges { left, right, ..*operands })
        });
        let groups = sequencing.pairs.iter().map(|pair| pair.group + 1).max().unwrap_or(0);
        extend(&mut sequencing.pairs, |pair| {
            Some(Unsequenced {
                node: node(&pair.node)?,
                group: groups + pair.group,
                left: copied_operand(renaming, &pair.left)?,
                right: copied_operand(renaming, &pair.right)?,
                departures: pair
                    .departures
                    .iter()
                    .filter_map(|at| renaming.edges.get(at).copied())
                    .collect(),
                ..*pair
            })
        });
    }
}

/// The copies of the edges in `range`.
fn copied_edges(renaming: &Renaming, range: &Range<usize>) -> Option<Range<usize>> {
    let copies = Vec::from_iter(renaming.edges.range(range.clone()).map(|(_, &copy)| copy));
    // An empty range keeps its position among the others.
    let mut later = renaming.edges.range(range.start..).map(|(_, &copy)| copy);
    let start = later.next().or(renaming.edges.values().next_back().map(|last| last + 1));
    start.map(|start| start..start + copies.len())
}

fn copied_operand(renaming: &Renaming, operand: &Operand) -> Option<Operand> {
    Some(Operand {
        edges: copied_edges(renaming, &operand.edges)?,
        end: *renaming.nodes.get(&operand.end)?,
        saves: copied_edges(renaming, &operand.saves)?,
        globals: operand.globals.clone(),
        in_memory: operand.in_memory,
    })
}

/// Adds to `items` the result of `image` for each item, where that result is not `None`.
fn extend<T, C: Extend<T>>(items: &mut C, image: impl FnMut(&T) -> Option<T>)
where
    for<'c> &'c C: IntoIterator<Item = &'c T>,
{
    let images = Vec::from_iter((&*items).into_iter().filter_map(image));
    items.extend(images);
}
