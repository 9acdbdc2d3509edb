// SPDX-License-Identifier: Apache-2.0
//! Calls of `qsort` and `bsearch`.

use c_libc::any_order_variant;
use c_spec::Fact;
use cfa::{FuncId, IntTy};

use super::call::Call;
use super::{Lower, Val};

impl<'a> Lower<'a> {
    /// Lowers a call of `qsort` or `bsearch`; `None` for other functions. Integer-sized elements
    /// are moved as integers.
    pub(super) fn sorting(&mut self, func: FuncId, call: &Call<'_, 'a>) -> Option<Val> {
        let Call { name, args, range, .. } = *call;
        if !Fact::ModelCallsComparator.holds_for(name) {
            return None;
        }
        let size = if name == "qsort" {
            args.get(2).and_then(|size| self.unit().constant_value(*size))
        } else {
            None
        };
        let special = size.and_then(|size| self.library_function(&format!("__qsort_{size}")));
        let params = self.signatures[func.index()].params.clone();
        let mut values = self.values(call, &params);
        self.check_preconditions(call, &values);
        let called = special.filter(|_| values.len() == 4).unwrap_or(func);
        if called != func {
            values.remove(2);
        }
        let any_order = any_order_variant(&self.funcs[called.index()].name);
        let Some(any_order) = self.library_function(&any_order) else {
            return Some(self.unsupported_value(format!("call of '{name}'"), range));
        };
        // A pass chooses between the two models, so the points-to analysis must see both.
        let zero = self.exprs.constant(IntTy::INT, 0);
        let never = self.saved(zero, range);
        self.when(never, range, |lower| drop(lower.call_values(any_order, values.clone(), range)));
        let sorts = &mut self.annotations.sequencing.sorts;
        if !sorts.contains(&(called, any_order)) {
            sorts.push((called, any_order));
        }
        Some(self.call_values(called, values, range))
    }
}
