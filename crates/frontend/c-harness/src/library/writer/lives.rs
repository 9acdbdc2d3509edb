// SPDX-License-Identifier: Apache-2.0
//! The lives that a driver adds for the wide case: those of further objects, and of the global state.

use super::call::{OnFailure, Site};
use super::{Object, Writer, declare};
use crate::library::LeftOut;
use crate::library::calls::Call;
use crate::library::conditions::RESTARTED;
use crate::library::effects::Origin;
use crate::library::protocol::Lifecycle;
use crate::listing::Purpose;

impl<'w, 'a> Writer<'w, 'a> {
    /// The lives of two objects, both of which get all operations, and of which one outlives the other.
    pub(super) fn overlapping_lives(
        &mut self,
        lifecycle: &'w Lifecycle<'a>,
    ) -> Result<(), LeftOut> {
        let operations = self.operations(Some(lifecycle));
        let mut unary = operations.clone();
        unary.retain(|call| !call.has_second_object());
        let has_object = |call: &Call<'_>| call.object().is_some();
        let first = self.create(lifecycle, lifecycle.variable, OnFailure::Return)?;
        let flag = self.failure_flag(&operations);
        // Without global state, it does not matter which object is the older one.
        let orders = if lifecycle.shares_globals() { 2 } else { 1 };
        if lifecycle.shares_globals() {
            self.operate(&unary, &[&first], has_object, flag.as_ref())?;
        }
        let idle = lifecycle.is_registered().then(|| self.idle_objects(lifecycle)).transpose()?;
        let second = self.create(lifecycle, "other", OnFailure::Discard)?;
        let objects = [&first, &second];
        self.operate(&operations, &objects, has_object, flag.as_ref())?;
        self.switch(vec![String::new(); orders], |writer, at| {
            let (survivor, kept) = (objects[1 - at], writer.kept.len());
            writer.destroy(objects[at])?;
            writer.operate(&unary, &[survivor], has_object, flag.as_ref())?;
            writer.destroy(survivor)?;
            writer.release_kept(kept);
            Ok(())
        })?;
        // What follows may require that all objects are destroyed.
        if let Some(idle) = idle {
            self.code().assume(format!("{idle} == 0"));
        }
        Ok(())
    }

    /// Four objects that the global state may link. Any of the first three is destroyed before the fourth is created.
    pub(super) fn crossing_lives(&mut self, lifecycle: &'w Lifecycle<'a>) -> Result<(), LeftOut> {
        let mut operations = self.operations(Some(lifecycle));
        operations.retain(|call| !call.has_second_object());
        // Only the calls that use the global state can tell this from the lives of two objects.
        operations.retain(|call| call.function.effects.uses(Origin::Global).next().is_some());
        let flag = self.failure_flag(&operations);
        let mut objects = vec![self.create(lifecycle, lifecycle.variable, OnFailure::Return)?];
        for name in ["second", "third"] {
            objects.push(self.create(lifecycle, name, OnFailure::Discard)?);
        }
        self.switch(vec![String::new(); objects.len()], |writer, at| {
            let (mut rest, kept) = (Vec::from_iter(&objects), writer.kept.len());
            writer.destroy(rest.remove(at))?;
            writer.operate(&operations, &rest, |call| call.object().is_some(), flag.as_ref())?;
            let fourth = writer.create(lifecycle, "fourth", OnFailure::Discard)?;
            let orders = [[rest[0], rest[1], &fourth], [&fourth, rest[1], rest[0]]];
            writer.switch(vec![String::new(); orders.len()], |writer, order| {
                orders[order].iter().try_for_each(|object| writer.destroy(object))
            })?;
            writer.release_kept(kept);
            Ok(())
        })
    }

    /// One object of each of these `lives`. They are created in this order, get all operations together, and are
    /// destroyed in the same order or in reverse. Each also gets its own operations after its creation and before its end.
    pub(super) fn mixed_lives(&mut self, lives: &[&'w Lifecycle<'a>]) -> Result<(), LeftOut> {
        let unary = |life: &'w Lifecycle<'a>| {
            let mut operations = self.operations(Some(life));
            operations.retain(|call| !call.has_second_object());
            operations
        };
        let operations = Vec::from_iter(lives.iter().map(|life| unary(life)));
        let (flag, mut objects) = (self.failure_flag(&operations.concat()), Vec::new());
        let flag = flag.as_ref();
        for (at, (life, own)) in lives.iter().zip(&operations).enumerate() {
            let on_failure = if at == 0 { OnFailure::Return } else { OnFailure::Discard };
            objects.push(self.create(life, life.variable, on_failure)?);
            if at + 1 < lives.len() {
                self.operate(own, &[&objects[at]], |_| false, flag)?;
            }
        }
        let all = objects.iter().zip(&operations);
        let sites = all.flat_map(|(object, own)| self.sites(own, &[object], |_| false, flag));
        self.repeat(&Vec::from_iter(sites), flag)?;
        self.switch(vec![String::new(); 2], |writer, order| {
            let (mut all, kept) =
                (Vec::from_iter(objects.iter().zip(&operations)), writer.kept.len());
            if order == 1 {
                all.reverse();
            }
            for (at, (object, own)) in all.into_iter().enumerate() {
                if at > 0 {
                    writer.operate(own, &[object], |_| false, flag)?;
                }
                writer.destroy(object)?;
            }
            writer.release_kept(kept);
            Ok(())
        })
    }

    /// Creates any number of objects that get no further calls. Returns the variable with their list.
    fn idle_objects(&mut self, lifecycle: &'w Lifecycle<'a>) -> Result<String, LeftOut> {
        let (phases, kept) = (&lifecycle.phases, self.kept.len());
        let (list, node) = (self.code().fresh("idle_objects"), self.code().fresh("idle"));
        let value = declare(lifecycle.stored_type(), "value");
        self.code().line(format!("struct {list} {{ void *earlier; {value}; }} *{list} = 0;"));
        let constructors = phases.constructors.iter().map(|it| it.function.name.into());
        self.open_loop("", constructors.collect());
        self.code().import("malloc", "void *malloc(size_t)");
        self.code().line(format!("struct {list} *{node} = malloc(sizeof *{node});"));
        self.code().assume(format!("{node} != 0"));
        self.code().line(format!("*{node} = (struct {list}){{{list}}}, {list} = {node};"));
        // A constructor that fails may damage the state of the other objects.
        let is_last_step = phases.preparations.is_empty() && lifecycle.members.is_none();
        let on_failure = if is_last_step { OnFailure::Continue } else { OnFailure::Discard };
        self.construct(&Object { name: format!("{node}->value"), lifecycle }, &on_failure)?;
        self.kept.truncate(kept);
        self.code().close();
        Ok(list)
    }

    /// Opens the block of an exception if a `site` passes one object twice. Returns whether it does.
    pub(super) fn open_if_aliased(&mut self, site: &Site<'_, 'a>) -> bool {
        let Some(condition) = site.call.distinct_objects().filter(|_| site.is_aliased()) else {
            return false;
        };
        let flag = self.builder.exception("is_same", "same_object", Purpose::Unusual, &condition);
        self.builder.open_exception(&flag);
        true
    }

    /// Repeats the `life` of the global state, each time by an exception.
    pub(super) fn restart(
        &mut self,
        life: impl Fn(&mut Self) -> Result<(), LeftOut>,
    ) -> Result<(), LeftOut> {
        if self.is_trial || !self.protocol.may_restart() {
            return Ok(());
        }
        let (last, kept) = (self.protocol.global.destructors[0].function.name, self.kept.len());
        self.open_loop("", Vec::new());
        self.code().function = last.into();
        let flag = self.builder.exception("starts_again", "restart", Purpose::Unusual, RESTARTED);
        self.code().function.clear();
        self.builder.open_exception(&flag);
        life(self)?;
        self.release_kept(kept);
        self.code().close();
        self.code().close();
        Ok(())
    }
}
