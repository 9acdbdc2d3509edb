// SPDX-License-Identifier: Apache-2.0
//! Shadow memory and leak checks on symbolic memory graphs.
//!
//! The shadow of an object is stored in the object itself, at offsets beyond its end, so list
//! abstraction and entailment apply to it unchanged.

use cfa::{AllocKind, Op, Program, RegionId, Roots, Scope};

use crate::eval::{Place, place};
use crate::memory_graph::{Graph, Object, ObjectId, ObjectKind, Pointer, Value};

/// The distance in bytes between the shadow regions of an object. The shadow state of region `r` is
/// stored in the object itself, from offset `r * SHADOW_STRIDE` on.
const SHADOW_STRIDE: u64 = 1 << 40;

/// The object and offset at which the graph stores the shadow state of `addr` in `region`. `None`
/// if `addr` belongs to no object; an error if the address cannot be resolved.
pub(crate) fn shadow_place(
    program: &Program,
    graph: &Graph,
    addr: Value,
    region: RegionId,
) -> Result<Option<Place>, &'static str> {
    let Place { object, offset } = match (place(program, graph, addr, 0)?, addr) {
        (Some(place), _) => place,
        // The object is dead, and `place` has checked the offset.
        (None, Value::Pointer(Pointer { object, offset, .. })) => {
            Place { object, offset: offset as u64 }
        }
        (None, _) => return Ok(None),
    };
    if graph.objects.get(&object).is_some_and(|object| object.size >= SHADOW_STRIDE / 2) {
        return Err("an object is too large");
    }
    Ok(Some(Place { object, offset: offset + region.index() as u64 * SHADOW_STRIDE }))
}

/// What remains of `object` after it is freed. The constants in its shadow state are kept, since
/// they record the deallocation.
pub(crate) fn freed(object: &Object) -> Object {
    let shadow =
        object.cells.range(SHADOW_STRIDE..).filter(|(_, cell)| matches!(cell.value, Value::Int(_)));
    let cells = shadow.map(|(&offset, &cell)| (offset, cell)).collect();
    Object { kind: ObjectKind::Dead, cells, ..Object::new(object.size, object.site) }
}

/// Whether an object may be a heap object that has not been freed.
pub(crate) fn is_allocated(program: &Program, id: ObjectId, object: &Object) -> bool {
    let on_heap = |site| matches!(program.edge(site).op, Op::Alloc { kind: AllocKind::Heap, .. });
    matches!(id, ObjectId::Heap(_))
        && object.kind != ObjectKind::Dead
        && object.site.is_none_or(on_heap)
}

/// Whether every live heap object is certainly reachable from the roots.
pub(crate) fn is_leak_free(program: &Program, mut graph: Graph, roots: Roots) -> bool {
    let is_root = |scope| match roots {
        Roots::None => false,
        Roots::Static => scope == Scope::Global,
        Roots::StaticAndStack => true,
    };
    graph.vars.retain(|&var, _| !program.var(var).temporary && is_root(program.var(var).scope));
    graph.objects.retain(|id, _| match *id {
        ObjectId::Fixed(declared) => is_root(program.object(declared).scope),
        ObjectId::Heap(_) => true,
    });
    graph.collect(program);
    graph.complete
}
