// SPDX-License-Identifier: Apache-2.0
//! Strongly connected components (Tarjan, 1972). Iterative, because CFAs are too deep for
//! petgraph's recursive implementation.

/// Computes the strongly connected components of a graph with `count` nodes, and returns the number
/// of each node's component. `successor(node, i)` is the node's `i`th successor, or `None` after
/// the last. A component that is reachable from another has the smaller number.
pub fn components(count: usize, successor: impl Fn(usize, usize) -> Option<usize>) -> Vec<u32> {
    let mut index = vec![u32::MAX; count];
    let mut low = vec![0u32; count];
    let mut component = vec![u32::MAX; count];
    let mut stack: Vec<usize> = Vec::new();
    let (mut next_index, mut next_component) = (0u32, 0u32);
    let mut work: Vec<(usize, usize)> = Vec::new();
    for root in 0..count {
        if index[root] != u32::MAX {
            continue;
        }
        work.push((root, 0));
        while let Some((node, at)) = work.pop() {
            if at == 0 {
                index[node] = next_index;
                low[node] = next_index;
                next_index += 1;
                stack.push(node);
            }
            if let Some(to) = successor(node, at) {
                work.push((node, at + 1));
                if index[to] == u32::MAX {
                    work.push((to, 0));
                } else if component[to] == u32::MAX {
                    low[node] = low[node].min(index[to]);
                }
                continue;
            }
            if low[node] == index[node] {
                loop {
                    let member = stack.pop().expect("the root is on the stack");
                    component[member] = next_component;
                    if member == node {
                        break;
                    }
                }
                next_component += 1;
            }
            if let Some((above, _)) = work.last() {
                low[*above] = low[*above].min(low[node]);
            }
        }
    }
    component
}

/// Whether each of the nodes lies on a cycle.
pub fn on_cycles(successors: &[Vec<usize>]) -> Vec<bool> {
    let component = components(successors.len(), |node, at| successors[node].get(at).copied());
    let mut found = vec![false; successors.len()];
    for (node, list) in successors.iter().enumerate() {
        found[node] = list.iter().any(|&to| component[to] == component[node]);
    }
    found
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn cycles_and_what_leads_to_them() {
        // 0 -> 1 <-> 2 -> 3 -> 3, 4 alone.
        let graph = [vec![1], vec![2], vec![1, 3], vec![3], vec![]];
        assert_eq!(on_cycles(&graph), [false, true, true, true, false]);
        let numbers = components(graph.len(), |node, at| graph[node].get(at).copied());
        assert_eq!(numbers[1], numbers[2]);
        assert!(numbers[3] < numbers[1] && numbers[1] < numbers[0]);
    }
}
