// SPDX-License-Identifier: Apache-2.0
//! The builtins that construct or permute multiword values, and `div`, which returns a structure.

use c_expand::{Val, places};
use c_sema::layout::{find_member, size_align};
use c_sema::types::{FunctionType, Type, int};
use c_spec::Fact;
use c_syntax::ast::{Binary, Expr};
use cfa::Fault;

use crate::caller::{or_unsupported, over_approximate};
use crate::{Call, Caller};

const INFINITY: u128 = 0x7fff_8000_0000_0000_0000;
const QUIET: u128 = 1 << 62;

/// The prefixes of the SSE instructions whose result has the type of their first operand.
const OF_OPERAND_TYPE: &str = "pabs padd palignr pand pavg pblend pclmul pcmpeq pcmpgt phadd phsub \
    pmax pmin pmulh pmull por pshuf psign psll psra psrl psub punpck pxor aes shuf vec_set_";

/// Expands a call of a builtin that constructs or permutes multiword values; `None` for other
/// functions.
pub(crate) fn builtin(out: &mut impl Caller, call: &Call<'_>) -> Option<Val> {
    let Call { name, args, .. } = *call;
    let result = match (name.strip_prefix("__builtin_")?, args) {
        ("infl" | "huge_vall", []) => Some(c_expand::arith::extended_constant(out, INFINITY)),
        ("nanl", [payload]) if matches!(call.ast.expr(*payload), Expr::Str("\"\"")) => {
            Some(c_expand::arith::extended_constant(out, INFINITY | QUIET))
        }
        ("complex", [_, _]) => {
            let values = out.values(&[]);
            let element = Some(values[0].ty()).filter(Type::is_float);
            element.map(|ty| {
                c_expand::arith::value_of_elements(out, values, &Type::Complex(ty.into()))
            })
        }
        ("shuffle", _) => {
            let values = out.values(&[]);
            c_expand::arith::shuffle(out, values)
        }
        (other, _) if other.starts_with("ia32_") => return vector_instruction(out, call),
        _ => return None,
    };
    Some(or_unsupported(out, name, result))
}

/// Expands the builtin for an SSE instruction that computes on registers only: it takes a vector and no
/// pointer. Its result is not modelled. `None` for any other builtin of x86.
fn vector_instruction(out: &mut impl Caller, call: &Call<'_>) -> Option<Val> {
    let types = Vec::from_iter(call.args.iter().map(|&arg| out.type_of(arg).decayed()));
    let is_operand = |ty: &Type| ty.is_multiword() || ty.integer().is_some() || ty.is_float();
    let vector @ Type::Vector(element, _) = types.first()? else { return None };
    if !types.iter().all(is_operand) {
        return None;
    }
    let instruction = call.name.strip_prefix("__builtin_ia32_")?;
    let is_among = |prefixes: &str| prefixes.split(' ').any(|it| instruction.starts_with(it));
    let with_elements = |bits: u32| {
        let bytes = size_align(vector, out.records(), out.machine())?.0;
        Some(Type::Vector(int(bits, true).into(), bytes * 8 / u64::from(bits)))
    };
    let result = match instruction {
        // AVX-512 has variants that return masks.
        _ if instruction.contains("_mask") => return None,
        _ if is_among("vec_ext_") => Type::clone(element),
        _ if is_among("pmovmskb movmsk ptestz ptestc ptestnzc comi ucomi") => int(32, true),
        _ if is_among("packsswb packuswb") => with_elements(8)?,
        _ if is_among("packssdw packusdw pmaddubsw") => with_elements(16)?,
        _ if is_among("pmaddwd") => with_elements(32)?,
        _ if is_among("psadbw pmuludq pmuldq") => with_elements(64)?,
        _ if is_among(OF_OPERAND_TYPE) => vector.clone(),
        _ => return None,
    };
    out.values(&[]);
    if out.is_checked(Fault::MemoryLeak) {
        // A search would take the result for a number.
        over_approximate(out, "whether a vector holds a pointer");
    }
    Some(out.unmodelled(&format!("result of '{}'", call.name), &result))
}

/// Expands `div` and its relatives, which return a structure with quotient and remainder.
pub(crate) fn division(out: &mut impl Caller, call: &Call<'_>) -> Option<Val> {
    if !Fact::Divides.holds_for(call.name) || call.args.len() != 2 {
        return None;
    }
    let FunctionType { ret, params, .. } = call.declared.as_ref()?;
    let (&Type::Record(index), [Type::Int(_), Type::Int(_)]) = (ret, &params[..]) else {
        return None;
    };
    let [quotient, remainder] = ["quot", "rem"].map(|name| {
        let (bit, member) = find_member(out.records(), index, name)?;
        (member.width.is_none() && member.ty.integer().is_some())
            .then(|| (bit / 8, member.ty.clone()))
    });
    let results = [(Binary::Div, quotient?), (Binary::Rem, remainder?)];
    let whole = places::temporary_place(out, ret);
    let [left, right] = out.values(params).try_into().ok()?;
    out.call_site(call.name);
    for (op, (offset, ty)) in results {
        let value = out.arithmetic(op, left.clone(), right.clone());
        let (value, place) = (out.scalar(value, &ty), whole.offset(out.exprs(), offset));
        places::store_at(out, &place, value);
    }
    Some(Val::Aggregate(whole, ret.clone()))
}
