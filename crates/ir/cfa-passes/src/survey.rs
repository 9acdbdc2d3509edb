// SPDX-License-Identifier: Apache-2.0
//! A points-to analysis ahead of the other passes, which tells what each edge accesses.

use std::rc::Rc;

use cfa::{Module, Options};
use cfa_analysis::memory::{self, Survey};

use crate::{Annotations, NeedsExternalsInMemory, copies, regions, stubs};

/// The latest survey. The first pass that needs one makes it, and it is kept until a pass destroys
/// the property `KeptPointsTo`.
#[derive(Default)]
pub(crate) struct Surveys {
    kept: Option<Rc<Survey>>,
}

impl Surveys {
    /// A survey that has all edges and expressions of `module`.
    pub(crate) fn of_edges(
        &mut self,
        module: &Module,
        annotations: &Annotations,
        options: &Options,
    ) -> Result<Rc<Survey>, NeedsExternalsInMemory> {
        self.kept.take_if(|kept| !kept.has_all_of(module));
        self.kept_or_new(module, annotations, options)
    }

    /// A survey that tells where the program's pointers may point. It may lack the code that passes
    /// have inserted, so it must be asked about the expressions of its own module. A local that has
    /// become dynamic may still be a declared object there.
    pub(crate) fn of_pointers(
        &mut self,
        module: &Module,
        annotations: &Annotations,
        options: &Options,
    ) -> Result<Rc<Survey>, NeedsExternalsInMemory> {
        self.kept.take_if(|kept| kept.misses_code_of(module));
        self.kept_or_new(module, annotations, options)
    }

    fn kept_or_new(
        &mut self,
        module: &Module,
        annotations: &Annotations,
        options: &Options,
    ) -> Result<Rc<Survey>, NeedsExternalsInMemory> {
        let current = match self.kept.take() {
            Some(kept) => kept,
            None => Rc::new(survey(module, annotations, options)?),
        };
        Ok(Rc::clone(self.kept.insert(current)))
    }
}

/// Computes what each edge of `original` accesses, for passes that run before the real points-to
/// analysis. Runs the passes `copies`, `points_to`, `stubs` and `regions` on a copy of the module.
fn survey(
    original: &Module,
    annotations: &Annotations,
    options: &Options,
) -> Result<Survey, NeedsExternalsInMemory> {
    let mut module = original.clone();
    let expansions = copies::expand_units(&mut module);
    let partition = memory::regions(&module, &annotations.environment(options))
        .ok_or(NeedsExternalsInMemory)?;
    stubs::define(&mut module, &annotations.stubs, annotations.frame_state(), &partition);
    regions::assign(&mut module, &partition);
    Ok(Survey::new(original, module, partition, expansions))
}

#[cfg(test)]
mod tests {
    use cfa::{Builder, FuncId, Op, Source};

    use super::*;

    #[test]
    fn a_survey_is_kept_while_it_answers_the_question() {
        let text = "int x, *p; void dead(void) { p = &x; } int main(void) { return *p; }".into();
        let (annotations, options) = (&Annotations::default(), &Options::default());
        let lowered = cfa_c::before_passes(&[Source { name: "a.c".into(), text }], options);
        let (module, mut surveys) = (&mut lowered.unwrap().module, Surveys::default());
        let first = surveys.of_edges(module, annotations, options).unwrap();
        assert!(Rc::ptr_eq(&first, &surveys.of_edges(module, annotations, options).unwrap()));

        Builder::at_startup(module, Vec::new());
        assert!(Rc::ptr_eq(&first, &surveys.of_pointers(module, annotations, options).unwrap()));
        let second = surveys.of_edges(module, annotations, options).unwrap();
        assert!(!Rc::ptr_eq(&first, &second));

        let callee = FuncId::new(module.funcs.iter().position(|it| &*it.name == "dead").unwrap());
        Builder::at_startup(module, vec![Op::Call { callee, args: Vec::new(), result: None }]);
        assert!(!Rc::ptr_eq(&second, &surveys.of_pointers(module, annotations, options).unwrap()));
    }
}
