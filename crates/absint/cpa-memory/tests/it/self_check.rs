// SPDX-License-Identifier: Apache-2.0
//! The self-check notices if the analysis gives an operation an effect that it does not have.
//!
//! The runs skip the operations on the line that ends with `// SKIPPED`, and the analysis does not.

use std::sync::Arc;

use algo_absint::{Analyser, PRECISIONS, SelfCheck};
use cfa::{Category, Fault, MachineModel, Op, Options, Program, Property, Source};
use cpa_core::Cx;
use cpa_memory::MemoryDomain;
use module_interp::RunInputs;

/// What the self-check finds if the passes over `analysed` are compared with the run of `executed`.
fn failure(analysed: &Program, executed: Program) -> Option<String> {
    let cx = Cx::unlimited();
    let check = Arc::new(SelfCheck::new(&cx, &Arc::new(executed), vec![RunInputs::default()]));
    let analyser = Analyser::with_domain(MemoryDomain::of(&analysed.checked));
    let mut analyser = analyser.compared_with_runs().checked_by(Some(&check));
    let result = PRECISIONS.into_iter().try_for_each(|pass| analyser.refine(&cx, pass).map(drop));
    assert_eq!(result.is_err(), check.failure().is_some());
    check.failure().map(String::from)
}

/// Loads `text`, and asserts that the self-check accepts all passes.
fn accepted(text: &str) -> Program {
    let mut faults = Property::of(&Category::DEFAULT).faults;
    faults.extend([Fault::UninitializedRead, Fault::MemoryLeak]);
    let source = Source { name: "t.c".into(), text: format!("{}{text}", crate::PRELUDE) };
    let options = Options { machine: MachineModel::LP64, faults, ..Options::default() };
    let program = cfa_c::load(&[source], &options).unwrap();
    assert_eq!(failure(&program, program.clone()), None);
    program
}

fn assert_noticed(text: &str, expected: &str) {
    let program = accepted(text);
    let line = text.lines().position(|line| line.ends_with("// SKIPPED")).unwrap() as u32 + 1;
    let mut changed = program.clone();
    for edge in &mut Arc::make_mut(&mut changed.checked).module.graph.edges {
        if matches!(edge.op, Op::Store { .. } | Op::Free { .. } | Op::Call { .. })
            && program.is_users(edge.span)
            && program.location(edge.span).line == line
        {
            edge.op = Op::Skip;
        }
    }
    let found = failure(&program, changed).unwrap_or_default();
    assert!(found.contains(expected), "{found}");
}

#[test]
fn a_store_that_initialises_nothing() {
    let text = "int main(void) {
        int cells[2];
        cells[1] = 0; // SKIPPED
        return cells[nondet_int() & 1];
    }";
    assert_noticed(text, "is uninitialised");
}

#[test]
fn an_object_that_is_not_freed() {
    let text = "int main(void) {
        char *block = malloc(4);
        free(block); // SKIPPED
        return 0;
    }";
    assert_noticed(text, "nothing accounts for a live object");
}

#[test]
fn a_list_whose_nodes_are_not_freed() {
    let text = "struct node { struct node *next; };
    int main(void) {
        struct node *head = 0;
        for (int i = 0; i < 20; i++) {
            struct node *new = malloc(sizeof *new);
            if (!new) break;
            new->next = head;
            head = new;
        }
        while (head) {
            struct node *next = head->next;
            free(head); // SKIPPED
            head = next;
        }
        return 0;
    }";
    // Only the pass with shapes knows that the node is freed, and the next line shows that it is not.
    assert_noticed(text, "t.c:13:13: a run lies in none of");
}

/// At the entry of the third loop, only a prefix says that `marks[0]` is initialised.
#[test]
fn a_prefix_may_say_more_than_the_flags() {
    let text = "struct node { struct node *next; char *data; int key; };
    int main(void) {
        struct node *head = 0;
        char marks[8];
        int count = 0;
        while (count < 6 && nondet_int()) marks[count++] = 1;
        while (nondet_int()) {
            struct node *new = malloc(sizeof *new);
            if (!new) break;
            new->data = malloc(1);
            if (!new->data) { free(new); break; }
            new->data[0] = 'x';
            new->key = 1;
            new->next = head;
            head = new;
        }
        int last = count ? marks[count - 1] : 0;
        for (struct node *node = head; node; node = node->next);
        while (head) {
            struct node *first = head;
            head = first->next;
            free(first->data);
            free(first);
        }
        return last;
    }";
    accepted(text);
}

#[test]
fn merged_classes_have_the_objects_of_all_their_sites() {
    accepted(&crate::proofs::list_of_many_sites().replace('@', ""));
}
