// SPDX-License-Identifier: Apache-2.0
//! Other names of functions, such as `stat64` and `__read_chk`.

use c_sema::layout::{Record, size_align};
use c_sema::types::{FunctionType, Type};
use c_spec::Alias;
use cfa::{MachineModel, plain_name};

/// The library function that `name` denotes once a builtin prefix is removed and an alias is
/// resolved. Any other name is returned unchanged.
pub(crate) fn target_of(name: &str) -> &str {
    let plain = plain_name(name);
    c_spec::library::alias(plain).map_or(plain, |alias| &alias.target)
}

/// Derives the type of an alias's target from the `declared` type of the alias, by keeping the
/// parameters that the alias passes on.
pub fn aliased_type(alias: &Alias, mut declared: FunctionType) -> FunctionType {
    if let Some(arguments) = &alias.arguments {
        let passed = arguments.passed.iter().map_while(|at| declared.params.get(at.0).cloned());
        (declared.params, declared.variadic) = (passed.collect(), arguments.is_variadic);
    }
    declared
}

/// Whether a model can serve a call that is declared with another type: corresponding parameters
/// and results have equal sizes, or point to types of equal sizes or to `void`. On a 32-bit target,
/// the model of `stat` cannot serve `stat64`.
pub fn has_same_representation(
    model: &FunctionType,
    declared: &FunctionType,
    records: &[Record],
    machine: MachineModel,
) -> bool {
    let size = |ty: &Type| size_align(ty, records, machine).map(|(size, _)| size);
    let agree = |(model, declared): (&Type, &Type)| match (model, declared) {
        (Type::Pointer(model), Type::Pointer(declared)) => {
            **model == Type::Void || **declared == Type::Void || size(model) == size(declared)
        }
        _ => size(model) == size(declared),
    };
    model.params.iter().zip(&declared.params).chain([(&model.ret, &declared.ret)]).all(agree)
}
