// SPDX-License-Identifier: Apache-2.0
//! Which functions a unit test reaches as it is, without any search.

use std::collections::BTreeSet;
use std::sync::Arc;

use cfa::FuncId;
use cfa_vm::Code;
use concrete_libc::RealFiles;
use cpa_core::Cx;
use test_case::TestCase;

use crate::Plan;
use crate::executor::{FIRST_WORK, new_process};

/// The names of the functions that the samples and the recorded runs of a `plan` enter, or else its run without input.
pub fn reached_functions(cx: &Cx, plan: &Plan) -> BTreeSet<Arc<str>> {
    let code = Arc::new(Code::new(Arc::clone(&plan.executable), &|_, _| false));
    let mut reached = BTreeSet::new();
    let Ok(mut process) = new_process(cx, Arc::clone(&code), &plan.options) else { return reached };
    let plain = (!plan.has_samples()).then(TestCase::default);
    let cases = plan.samples.iter().chain(&plan.recorded).chain(&plain);
    for case in cases.take_while(|_| cx.check().is_ok()) {
        let files = |read| RealFiles { read, has_working_directory: true };
        let case = process.in_haste(case);
        process.run_with_real_files(&case, FIRST_WORK, plan.read_entry.clone().map(files));
        for (at, function) in plan.executable.module.funcs.iter().enumerate() {
            let entry = code.entry_counter(FuncId::new(at));
            if entry.is_some_and(|it| process.machine().counts()[it.index()] > 0) {
                reached.insert(Arc::clone(&function.name));
            }
        }
    }
    reached
}
