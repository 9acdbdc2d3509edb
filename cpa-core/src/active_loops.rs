// SPDX-License-Identifier: Apache-2.0
//! The active loops of an ARG path and their iteration counts, for progress reports.

use cfa::{NodeId, Program};

use crate::arg::{Arg, ArgId};

/// The heads of the loops that enclose a node, outermost first, with the iterations since each was
/// entered. Follows the oldest parents; of a recursive function only the innermost activation
/// counts. Takes time linear in the length of the path.
pub(crate) fn active_loops(program: &Program, graph: &Arg, id: ArgId) -> Vec<(NodeId, u64)> {
    iterations_on_path(program, &path(graph, id))
}

/// The program locations on the path from the root of the ARG to `id` that follows the oldest
/// parent of each node.
fn path(graph: &Arg, id: ArgId) -> Vec<NodeId> {
    let first = |&id: &ArgId| graph.parents(id).first().map(|&(parent, _)| parent);
    // Merges can create cycles; the path is then truncated.
    let ids = std::iter::successors(Some(id), first).take(graph.created());
    let mut path: Vec<NodeId> = ids.map(|id| graph.location(id)).collect();
    path.reverse();
    path
}

fn iterations_on_path(program: &Program, path: &[NodeId]) -> Vec<(NodeId, u64)> {
    let mut inside: Vec<(NodeId, u64)> = Vec::new();
    for &node in path {
        let func = program.node(node).func;
        // Drops the loops of this function that do not enclose the location.
        inside.retain(|&(head, _)| {
            program.node(head).func != func
                || program.loops.around(node).any(|around| around.head == head)
        });
        if program.loops.is_head(node) {
            match inside.iter_mut().find(|(head, _)| *head == node) {
                Some((_, iterations)) => *iterations += 1,
                None => inside.push((node, 0)),
            }
        }
    }
    inside
}

#[cfg(test)]
mod tests {
    use super::*;
    use cfa::{Options, Source};
    use expect_test::expect;

    /// Walks through the C program `text`, taking at each branch the edge that the next digit of
    /// `branches` selects. Returns the loops that are active at the end, as lines
    /// `line N: ITERATIONS`.
    fn after(text: &str, branches: &str) -> String {
        let source = Source { name: "t.c".into(), text: text.into() };
        let program = cfa_c::load(&[source], &Options::default()).unwrap();
        let (mut node, mut path, mut calls) = (program.entry, vec![program.entry], Vec::new());
        let mut branches = branches.bytes().map(|byte| usize::from(byte - b'0'));
        loop {
            let leaving = &program.node(node).leaving;
            let choice = if leaving.len() > 1 { branches.next() } else { Some(0) };
            let Some(choice) = choice else { break };
            node = match leaving.get(choice) {
                Some(&edge) => match &program.edge(edge).op {
                    cfa::ir::Op::Call { callee, .. } => {
                        calls.push(edge);
                        program.func(*callee).body.unwrap().entry
                    }
                    _ => program.edge(edge).dst,
                },
                None => match calls.pop() {
                    Some(call) => program.edge(call).dst,
                    None => break,
                },
            };
            path.push(node);
        }
        let line =
            |head: NodeId| program.location(program.edge(program.node(head).leaving[0]).span).line;
        let iterations = iterations_on_path(&program, &path);
        iterations
            .iter()
            .map(|&(head, iterations)| format!("line {}: {iterations}\n", line(head)))
            .collect()
    }

    const NESTED: &str = "int input(void);
        void wait(void) {
            while (input())
                ;
        }
        int main(void) {
            while (input()) {
                while (input())
                    ;
                wait();
            }
        }";

    #[test]
    fn loops_that_were_left_do_not_count() {
        // The outer loop is entered; then the inner one is entered and left; then the one of the
        // called function.
        expect![[r#"
            line 7: 0
        "#]]
        .assert_eq(&after(NESTED, ""));
        expect![[r#"
            line 7: 0
            line 8: 3
        "#]]
        .assert_eq(&after(NESTED, "0000"));
        expect![[r#"
            line 7: 0
            line 3: 2
        "#]]
        .assert_eq(&after(NESTED, "000100"));
        expect![[r#"
            line 7: 2
            line 8: 1
        "#]]
        .assert_eq(&after(NESTED, "0001101100"));
        expect![""].assert_eq(&after(NESTED, "1"));
    }
}
