// SPDX-License-Identifier: Apache-2.0
//! What the analysis of a unit takes from the rest of the program, other than through the unknowns.

use cfa::{EdgeId, ObjectId, Op, Scope, VarId};
use cfa_analysis::Damage;
use cfa_analysis::outline::{Name, Outline};
use cpa_core::domain::Premises;
use itertools::Itertools;
use mem_invariants::Heap;
use mem_tables::Tables;

const DAMAGES: [Damage; 5] =
    [Damage::Pointer, Damage::Call, Damage::Foreign, Damage::Thread, Damage::All];

/// The premises of a pass with the unknowns `heap`; `None` if they are not all known.
pub(super) fn of(heap: &Heap, outline: &Outline) -> Option<Premises> {
    // A new table must be added to the premises, or to one of the last two groups.
    let Tables {
        is_pointer,
        initial,
        redundant,
        outputs,
        calls_user,
        statuses,
        interference,
        has_argument_strings,
        may_execute_data,
        has_shared_memory,
        has_unchecked_output,
        checks_overlap,
        checks_bounds,
        checks_initialisation,
        checks_leaks,
        frames,
        threads,
        // These follow from the code of the function that they concern, or serve only the modular pass.
        is_stored: _,
        is_arithmetic: _,
        unplaced: _,
        tree_sizes: _,
        startup: _,
        interrupts: _,
        locals: _,
        slots: _,
        callees: _,
        selections: _,
        scans: _,
        placements: _,
        checked_loads: _,
        pending_values: _,
        effects: _,
        // These guide heuristics, so an analysis with other values is as sound.
        is_users: _,
        roles: _,
        strides: _,
        cursors: _,
        calls: _,
        masks: _,
        manages_objects: _,
        allocators: _,
        allocation_wrappers: _,
        bump_allocators: _,
        is_released: _,
        restored: _,
        list_heads: _,
        guesses: _,
        character_arrays: _,
        optimised_out: _,
        sizes: _,
    } = &*heap.tables;
    if !heap.is_saved_completely() || frames.is_some() || threads.is_some() {
        return None;
    }
    let module = heap.module();
    let environment =
        [has_argument_strings, may_execute_data, has_shared_memory, has_unchecked_output];
    let checks = [checks_overlap, checks_bounds, checks_initialisation, checks_leaks];
    let mut program = Name::of((module.machine, &module.device_memory, environment, checks));
    program.include((heap.layers.bits(), &heap.ir.options.faults));
    statuses.iter().for_each(|&var| program.include(outline.variable(var)));

    let spared = heap.estimates.allocations_beyond_library.iter().sorted();
    let spared = Name::of(Vec::from_iter(spared.map(|&edge| outline.edge(edge))));
    let mut functions =
        Vec::from_iter((0..module.funcs.len()).map(|func| Name::of(calls_user.contains(func))));
    for edge in (0..module.graph.edges.len()).map(EdgeId::new) {
        let damage = match &module.graph[edge].op {
            Op::Unsupported { construct } => Some((interference.of_construct(construct), spared)),
            _ => None,
        };
        let premise = (
            heap.estimates.results.get(&edge),
            damage,
            redundant.contains(edge.index()),
            outputs.contains(&edge),
            module.members.accessed_by(&module.graph.edges[edge.index()]),
        );
        if premise != (None, None, false, false, None) {
            functions[module.func_of(edge.index()).index()].include((outline.edge(edge), premise));
        }
    }
    let mut variables = vec![Name::default(); module.vars.len()];
    for var in (0..module.vars.len()).map(VarId::new) {
        match module.vars[var.index()].scope {
            Scope::Local(func) => {
                functions[func.index()].include((outline.variable(var), is_pointer[var.index()]))
            }
            Scope::Global => {
                let writers = DAMAGES.map(|damage| interference.changes_variable(damage, var));
                variables[var.index()] =
                    Name::of((is_pointer[var.index()], heap.estimates.globals.get(&var), writers));
            }
        }
    }
    let objects = (0..module.objects.len()).map(ObjectId::new).map(|object| {
        let contents = initial.get(&object).map(|it| it.description(|to| outline.object(to)));
        let writers = DAMAGES.map(|damage| interference.changes_object(damage, object));
        let is_beyond_library = heap.estimates.objects_beyond_library.contains(&object);
        Name::of((contents, &module.objects[object.index()].table, writers, is_beyond_library))
    });
    Some(Premises { program, variables, objects: objects.collect(), functions })
}
