// SPDX-License-Identifier: Apache-2.0
//! Tests of the predicate analyses that look at graphs: the worked examples of the literature, and
//! how to run them.

mod blocks;
mod generalisation;
mod golden;
mod impact;

use cpa_core::Engine;
use cpa_core::{ArgId, Cx, Verdict};
use verifier::{Task, engines};

use crate::{config, task};

/// Wendler, *Software Verification based on Adjustable Large-Block Encoding*, figure 2.1.
pub(super) const LOCK_LOOP: &str = "
int f(int p, int n) {
  int LOCK;
  LOCK = 0;
  while (n >= 0) {
    if (p) {
      if (LOCK) { goto ERROR; }
      LOCK = 1;
    }
    if (p) {
      if (!LOCK) { goto ERROR; }
      LOCK = 0;
    }
    n--;
  }
  if (!LOCK) { return 0; }
ERROR:
  return 1;
}
";

/// A finished predicate analysis with its verdict, kept so that tests can inspect the ARG and the
/// statistics.
pub(super) struct Checked {
    pub(super) analysis: engines::CegarAnalysis,
    pub(super) verdict: Verdict,
}

/// Runs the preset `predicate` with `options` on the C code `text`, starting at the function
/// `entry`.
pub(super) fn check(text: &str, entry: &str, options: &[(&str, &str)]) -> Checked {
    check_preset(text, entry, "predicate", options)
}

/// Runs the analysis of a preset with the given options.
pub(super) fn check_preset(
    text: &str,
    entry: &str,
    preset: &str,
    options: &[(&str, &str)],
) -> Checked {
    let (program, targets) = task(text, entry);
    let mut analysis =
        engines::CegarAnalysis::new(&Task::new(program, targets, config(preset, options)), None)
            .unwrap();
    let verdict = analysis.run(&mut Cx::unlimited()).verdict().clone();
    Checked { analysis, verdict }
}

impl Checked {
    fn handle(&self) -> cpa_core::Handle<cpa_predicate::PredicateCpa> {
        self.analysis.predicate.as_ref().unwrap().0
    }

    /// The abstraction states, oldest first.
    pub(super) fn abstraction_states(&self) -> Vec<ArgId> {
        let arg = self.analysis.cegar.arg();
        arg.ids().filter(|&id| arg.state(id).get(self.handle()).is_abstraction()).collect()
    }

    /// The predicates at the locations that have some, as text.
    pub(super) fn predicates(&self) -> Vec<Vec<String>> {
        let arg = self.analysis.cegar.arg();
        let last = self.abstraction_states().into_iter().last().unwrap();
        let precision = arg.precision(last).get(self.handle()).clone();
        let manager = self.analysis.predicate.as_ref().unwrap().1.borrow();
        precision
            .iter()
            .map(|(_, set)| {
                set.iter()
                    .map(|&p| manager.terms.display(manager.predicates.atom(p)).to_string())
                    .collect()
            })
            .collect()
    }

    /// The abstraction formula of a state, as text.
    pub(super) fn formula(&self, id: ArgId) -> String {
        let formula = self.analysis.cegar.arg().state(id).get(self.handle()).formula();
        let manager = &mut *self.analysis.predicate.as_ref().unwrap().1.borrow_mut();
        let term = manager.formula_term(formula);
        manager.terms.display(term).to_string()
    }

    /// The value of a statistic.
    pub(super) fn statistic(&self, label: &str) -> String {
        self.analysis.statistics().get(label).unwrap().to_string()
    }
}
