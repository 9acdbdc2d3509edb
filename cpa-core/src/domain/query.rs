// SPDX-License-Identifier: Apache-2.0
//! Typed questions between domains (compare the queries of Goblint: Vojdani et al., *Static Race
//! Detection for Device Drivers*, 2016). Any crate can add a kind of question.

use std::any::Any;

use cfa::ExprId;
use numeric::Interval;

/// A kind of question that one domain of a product can ask the others about a state, such as the
/// bounds of an expression.
pub trait Query: Any {
    /// The answer to the query: a fact that holds in all concrete states of the abstract state.
    type Answer: Any;

    /// Combines the answers of two domains, both of which hold, into one; for example, by
    /// intersecting intervals.
    fn meet(one: Self::Answer, other: Self::Answer) -> Self::Answer;
}

/// Asks for an interval that contains the value of an integer expression, in its type.
#[derive(Clone, Copy, Debug)]
pub struct Bounds(pub ExprId);

impl Query for Bounds {
    type Answer = Interval;

    fn meet(one: Interval, other: Interval) -> Interval {
        // If they contradict each other there is no concrete state, and either holds.
        one.meet(other).non_empty().unwrap_or(one)
    }
}

/// A [`Query`] of any kind, with the answers so far.
pub struct Question<'a> {
    query: &'a dyn Any,
    answer: &'a mut dyn Any,
}

impl Question<'_> {
    /// Passes `query` as a question to `ask`, such as [`Domain::ask`](super::Domain::ask) on a
    /// state, and returns the answer, if any.
    pub fn put<Q: Query>(query: &Q, ask: impl FnOnce(&mut Question<'_>)) -> Option<Q::Answer> {
        let mut answer = None::<Q::Answer>;
        ask(&mut Question { query, answer: &mut answer });
        answer
    }

    /// Adds the answer that `compute` gives, if the question is of the kind `Q`.
    pub fn answer<Q: Query>(&mut self, compute: impl FnOnce(&Q) -> Option<Q::Answer>) {
        if let Some(query) = self.query.downcast_ref::<Q>()
            && let Some(answer) = self.answer.downcast_mut::<Option<Q::Answer>>()
        {
            *answer = answer.take().into_iter().chain(compute(query)).reduce(Q::meet);
        }
    }
}
