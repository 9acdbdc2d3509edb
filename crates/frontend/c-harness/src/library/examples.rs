// SPDX-License-Identifier: Apache-2.0
//! Learns from the runs of a library's own tests and examples, as WINNIE does from those of a
//! program (Jung, Tong, Hu, Lim, Jin and Kim, 2021).
//!
//! They show which function is the first to get an object, which calls precede another, how much
//! memory is passed, and arguments with which a call succeeds. Trials start from those arguments, but
//! the driver is not limited to them.

use std::collections::{BTreeMap, BTreeSet};

use c_sema::types::Type;

use super::execution::{ExampleArgument, ExampleCall};
use super::handles::Handle;
use super::interface::{Function, Interface};
use super::knowledge::Knowledge;

/// The most different lists of arguments that are kept for a function.
const MAX_MODELS: usize = 4;

/// How the tests call one function.
#[derive(Clone, Default)]
pub(super) struct Examples {
    /// The values of the inputs in some calls, by their paths.
    pub(super) models: Vec<BTreeMap<String, Vec<i128>>>,
    /// The sizes in bytes that are passed for each pointer.
    pub(super) rooms: BTreeMap<String, BTreeSet<u64>>,
    /// The functions that have got the object before each of the calls; `None` if there is no such call.
    pub(super) predecessors: Option<BTreeSet<String>>,
}

impl Examples {
    pub(super) fn always_follow(&self, function: &str) -> bool {
        self.predecessors.as_ref().is_some_and(|earlier| earlier.contains(function))
    }
}

/// Adds what the `runs` show to the `knowledge`.
pub(super) fn learn(
    interface: &Interface<'_>,
    runs: &[Vec<ExampleCall>],
    knowledge: &mut Knowledge,
) {
    let nothing = Knowledge::default();
    let handles = Handle::all(&interface.functions, &nothing);
    for run in runs {
        // The functions that each object has been passed to, by its address.
        let mut histories = BTreeMap::<i64, BTreeSet<String>>::new();
        for ExampleCall { function: name, arguments } in run {
            let function = interface.function(name);
            let Some(function) = function.filter(|it| it.params.len() == arguments.len()) else {
                continue;
            };
            let (examples, model) =
                (&mut knowledge.about(name).examples, model(function, arguments));
            if examples.models.len() < MAX_MODELS && !examples.models.contains(&model) {
                examples.models.push(model);
            }
            for (param, argument) in
                function.params.iter().zip(arguments).filter(|(_, it)| it.room > 0)
            {
                examples.rooms.entry(param.name.into()).or_default().insert(argument.room);
            }
            let object = handles.iter().filter_map(|handle| handle.position(function)).min();
            if let Some(object) = object.and_then(|at| arguments.get(at)).filter(|it| it.room > 0) {
                let history = histories.entry(object.bits).or_default();
                let predecessors = examples.predecessors.get_or_insert_with(|| history.clone());
                predecessors.retain(|earlier| history.contains(earlier));
                history.insert(name.clone());
            }
        }
    }
}

/// The numbers, bytes and members among the `arguments` of a call, by their paths.
fn model(function: &Function<'_>, arguments: &[ExampleArgument]) -> BTreeMap<String, Vec<i128>> {
    let (unit, mut values) = (function.unit.model, BTreeMap::new());
    let declaration = unit.at_file_scope(function.name).map(|id| unit.declaration(id));
    let Some(Type::Function(signature)) = declaration.map(|it| &it.ty) else { return values };
    for ((param, ty), argument) in function.params.iter().zip(&signature.params).zip(arguments) {
        let (name, contents) = (param.name, &argument.contents);
        let Type::Pointer(target) = ty else {
            values.insert(name.into(), vec![argument.bits.into()]);
            continue;
        };
        if let Type::Record(record) = **target {
            for member in unit.records()[record].members.iter().flatten() {
                if let (Some(field), Type::Int(ty), None) = (&member.name, &member.ty, member.width)
                    && let Some(bytes) = contents
                        .get(member.bit as usize / 8..(member.bit as usize + ty.bits as usize) / 8)
                {
                    let number = bytes.iter().rfold(0, |high, &byte| high << 8 | i128::from(byte));
                    values.insert(format!("{name}->{field}"), vec![number]);
                }
            }
        } else if param.ty.target().is_some_and(|it| it.is_byte()) && !contents.is_empty() {
            let length = contents.iter().take_while(|&&byte| byte != 0).count();
            values.insert(format!("strlen({name})"), vec![length as i128]);
            values.insert(format!("{name}[i]"), contents.iter().map(|&byte| byte.into()).collect());
        }
    }
    values
}
