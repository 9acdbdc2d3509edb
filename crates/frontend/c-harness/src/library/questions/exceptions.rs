// SPDX-License-Identifier: Apache-2.0
//! The questions about the *wide case*: what the driver does although no ordinary caller may.
//!
//! An execution is *ordinary* if it takes no exception, passes no length above [`USUAL_LENGTH`], and has
//! one object at a time.

use super::experiments::Experiments;
use super::{Guesses, Question, Subject};
use crate::code::substitute;
use crate::library::conditions::{REPEATED, RESTARTED};
use crate::library::execution::Appendix;
use crate::library::{USUAL_LENGTH, answers};
use crate::listing::{Input, LineId, LineKind, Listing, Purpose};
use crate::names::Name;
use crate::place::{last_name, root};

impl Guesses {
    /// The input of a line with the function that it is for, unless an answer permits all its values.
    pub(super) fn unanswered<'d>(
        &self,
        driver: &'d Appendix,
        id: LineId,
    ) -> Option<(&'d Input, &Subject)> {
        let line = &driver.listing[id];
        let (LineKind::Input(input), Some(subject)) =
            (&line.kind, self.subjects.get(&line.function))
        else {
            return None;
        };
        let answered = &subject.facts.answered;
        // A condition on a length seldom says how long it may be.
        let is_open = match input.purpose {
            Purpose::Length => !answered.is_complete,
            _ => !answered.covers(&input.path),
        };
        is_open.then_some((input, subject))
    }

    /// Whether a counterexample does anything that no ordinary execution does.
    pub(super) fn is_wide(&self, driver: &Appendix, experiments: &Experiments<'_>) -> bool {
        let takes_exception = |id| {
            self.unanswered(driver, id).is_some_and(|(input, _)| input.purpose.is_exception())
                && experiments.values(id).iter().any(|&value| value != 0)
        };
        experiments.latest_lines().into_iter().any(takes_exception)
            || self.about_length(driver, experiments).is_some()
            || self.about_overlap(experiments).is_some()
    }

    /// The question about the latest exception that the failure needs, or about another part of the wide case.
    pub(super) fn about_width(
        &self,
        driver: &Appendix,
        experiments: &mut Experiments<'_>,
    ) -> Option<Question> {
        for id in experiments.latest_lines() {
            let Some((input, subject)) = self.unanswered(driver, id) else { continue };
            if !input.purpose.is_exception() || !experiments.needs_exception(id, input) {
                continue;
            }
            if let Some(stub) = driver.listing.helper_at(id) {
                return subject.ask_stub(&driver.listing, stub, input);
            }
            return self.about_condition(subject, input, experiments);
        }
        self.about_length(driver, experiments).or_else(|| self.about_overlap(experiments))
    }

    /// The question whether an exception of a `subject` is forbidden.
    fn about_condition(
        &self,
        subject: &Subject,
        input: &Input,
        experiments: &Experiments<'_>,
    ) -> Option<Question> {
        if input.usual == REPEATED {
            let mut order = subject.order.clone();
            order.operations.retain(|it| it.function != subject.name);
            let text = format!("must `{}` be called only once?", subject.name);
            return Some(Question {
                yes: answers::protocol(&order),
                ..subject.ask("again", text, "")?
            });
        }
        if input.usual == RESTARTED {
            let text = format!("is the library never used again after `{}`?", subject.name);
            let yes = answers::protocol(&subject.order);
            return Some(Question { yes, ..subject.ask(&input.path, text, "")? });
        }
        let member = last_name(&input.path);
        // The caller sets such a member after the constructor, so it is a matter of the later call.
        if root(&input.path) != member
            && subject.later_members.contains(member)
            && let Some(user) = self.subjects.get(*experiments.functions().last()?)
            && let Some(object) = &user.object
        {
            return user.ask_condition(member, &format!("{object}->{member} != 0"));
        }
        subject.ask_usual(&input.path, &input.usual)
    }

    fn about_length(&self, driver: &Appendix, experiments: &Experiments<'_>) -> Option<Question> {
        experiments.latest_lines().into_iter().find_map(|id| {
            let (input, subject) = self.unanswered(driver, id)?;
            let is_long = input.purpose == Purpose::Length
                && experiments.values(id).iter().any(|&value| value > USUAL_LENGTH.into());
            subject.ask_length(input).filter(|_| is_long)
        })
    }

    /// The question about a failure in a scenario with several objects.
    pub(super) fn about_overlap(&self, experiments: &Experiments<'_>) -> Option<Question> {
        let chosen = experiments.chosen_functions();
        let is_chosen = |name: &String| chosen.contains(&name.as_str());
        let overlap = self.overlaps.iter().find(|it| it.scenarios.iter().any(is_chosen))?;
        let question =
            self.subjects[&overlap.function].ask("overlap", overlap.question.clone(), "")?;
        Some(Question { yes: overlap.answer.clone(), ..question })
    }
}

impl Subject {
    pub(super) fn ask_length(&self, length: &Input) -> Option<Question> {
        self.ask_usual(&length.path, &format!("{} <= {USUAL_LENGTH}", length.path))
    }

    /// Asks whether a usual `condition` must hold. The answer settles no other question about the `path`.
    fn ask_usual(&self, path: &str, condition: &str) -> Option<Question> {
        let question = self.ask_condition(path, condition)?;
        Some(Question { topic: format!("{} {condition}", self.name), ..question })
    }

    /// Asks about an exception of the `stub`. The answer is that stub without its exceptions, unless the
    /// callback is meant to store something.
    fn ask_stub(&self, listing: &Listing, stub: usize, input: &Input) -> Option<Question> {
        let (path, member) = (&input.path, last_name(&input.path));
        let is_allocator = input.purpose == Purpose::AllocatorFails;
        if !is_allocator && Name::new(member).is_source() {
            return self.ask_callback(path);
        }
        let name = format!("{}_{member}", self.name);
        let text = if is_allocator {
            format!("does `{}` require that `{path}` never fails?", self.name)
        } else {
            format!("does `{}` restrict what `{path}` may read, write or return?", self.name)
        };
        let question = self.ask(path, text, &format!("cpa_requires({path} == {name})"))?;
        Some(Question { yes: ordinary_stub(listing, stub, &name) + &question.yes, ..question })
    }
}

/// The definition at `head` under another `name`, without what it does by exceptions.
fn ordinary_stub(listing: &Listing, head: usize, name: &str) -> String {
    let LineKind::Definition(own) = &listing.0[head].kind else { return String::new() };
    let (mut text, mut flags, mut at) = (String::new(), Vec::new(), head);
    while at <= listing.body(head).end {
        let line = &listing.0[at];
        match &line.kind {
            LineKind::When(_) => at = listing.body(at).end,
            LineKind::Input(input) if input.purpose.is_exception() => flags.extend(&input.variable),
            _ if line.text.is_empty() => {}
            _ => {
                let code = substitute(&line.text, |it| match it {
                    _ if it == own => Some(name.into()),
                    _ => flags.iter().any(|flag| *flag == it).then(|| "0".into()),
                });
                text += &crate::library::spelled(&format!("{}{code}", "  ".repeat(line.depth)));
            }
        }
        at += 1;
    }
    text
}
