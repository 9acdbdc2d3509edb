// SPDX-License-Identifier: Apache-2.0
//! The handlers that run when the process ends (C17 7.22.4).

use c_sema::types::Type;
use c_spec::Fact;
use cfa::{HavocOrigin, IntTy, plain_name};

use crate::Caller;
use crate::caller::only_if;
use crate::names::{HANDLE_ABORT, RUN_KEY_DESTRUCTORS};
use crate::streams::USE_BUFFERS;

/// The models that run the handlers of `atexit` and of `at_quick_exit`.
const RUNNERS: [&str; 2] = ["__run_exit_handlers", "__run_quick_exit_handlers"];

/// Adds a path on which a `function` without a body ends the process, as `argp_parse` does for
/// `--help`, so that exit handlers and destructors are analysed in the state at the call. No
/// counterexample takes the path.
pub fn may_end_process(out: &mut impl Caller, function: &str) {
    let mut runners = vec![RUN_KEY_DESTRUCTORS, RUNNERS[0], RUNNERS[1]];
    runners.retain(|runner| out.is_linked(runner));
    if runners.is_empty() && !out.has_destructors() {
        return;
    }
    let origin = HavocOrigin::Output { function: function.into() };
    let choice = out.havoc(origin, &Type::Int(IntTy::INT));
    let choice = out.integer(choice).0;
    let ends = out.exprs().equals(choice, cfa::UNUSUAL_INPUT);
    let returns = out.enter_if(ends);
    let ends = out.unmodelled(&format!("whether '{function}' ends the process"), &Type::Bool);
    let ends = out.condition(ends);
    only_if(out, ends);
    // Which of them runs depends on how the process ends.
    for runner in runners {
        let runs = out.unmodelled(&format!("how '{function}' ends the process"), &Type::Bool);
        let runs = out.condition(runs);
        out.when(runs, |out| out.call_model(runner, Vec::new()));
    }
    out.run_destructors();
    out.resume(returns);
}

/// Emits the calls of the exit handlers and destructors that the non-returning function `name`
/// runs, such as the `atexit` handlers for `exit`.
pub fn run_exit_handlers(out: &mut impl Caller, name: &str) {
    match plain_name(name) {
        plain @ ("exit" | "pthread_exit" | "thrd_exit") => {
            if plain != "exit" {
                out.call_model(RUN_KEY_DESTRUCTORS, Vec::new());
            }
            out.call_model(RUNNERS[0], Vec::new());
            out.run_destructors();
            let is_closing = out.constant(1, Type::Bool);
            out.call_model(USE_BUFFERS, vec![is_closing]);
        }
        "quick_exit" => drop(out.call_model(RUNNERS[1], Vec::new())),
        "abort" => drop(out.call_model(HANDLE_ABORT, Vec::new())),
        _ if Fact::NeverReturns.holds_for(name) => {}
        // It may end the process by either function, or by neither.
        _ => {
            if out.has_destructors() {
                out.refuse(format!("call of '{name}', which may run the destructors"));
            }
            for runner in RUNNERS {
                if out.is_linked(runner) {
                    let what = format!("whether '{name}' runs the exit handlers");
                    let runs = out.unmodelled(&what, &Type::Bool);
                    let runs = out.condition(runs);
                    out.when(runs, |out| out.call_model(runner, Vec::new()));
                }
            }
        }
    }
}
