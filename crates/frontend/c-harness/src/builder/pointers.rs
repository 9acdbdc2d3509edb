// SPDX-License-Identifier: Apache-2.0
//! Pointers to single objects, and to what is unknown.

use cfa::types::{Kind, Type};

use super::{Builder, TRIAL_ROOM, spell, storage};
use crate::listing::LineKind;
use crate::place::Place;
use crate::{STREAM_FILE, Unsupported};

/// The most allocation sites of a harness.
const MAX_OBJECTS: usize = 4096;

impl Builder<'_, '_> {
    /// Emits a `malloc`, assumed to succeed, of `size` bytes or else of one `element`. Returns the
    /// variable that points to the object, which [`Builder::publish`] later stores in `pointer`.
    pub(super) fn allocate(
        &mut self,
        pointer: &Place,
        element: &Type,
        size: Option<String>,
    ) -> Result<Place, Unsupported> {
        if self.objects == MAX_OBJECTS {
            let depth = self.max_depth;
            return Err(Unsupported(format!(
                "a depth of {depth} needs more than {MAX_OBJECTS} objects"
            )));
        }
        let name =
            if pointer.is_new { pointer.text.clone() } else { self.code.fresh(&pointer.stem) };
        let variable = Place::variable(&name, &storage(element).pointer(), pointer.subject.clone())
            .at_path(&pointer.path);
        let size = size.unwrap_or_else(|| format!("sizeof *{name}"));
        self.code.import("malloc", "void *malloc(size_t)");
        if self.is_trial() {
            self.store(&variable, &format!("calloc({TRIAL_ROOM}, sizeof *{name})"))?;
        } else {
            self.store(&variable, &format!("malloc({size})"))?;
        }
        self.code.mark(LineKind::Allocation { path: pointer.path.clone() });
        self.release_later("free", pointer, &name);
        self.code.assume(format!("{name} != 0"));
        self.keep(&variable)?;
        self.objects += 1;
        Ok(variable)
    }

    pub(super) fn publish(&mut self, pointer: &Place, variable: &Place) -> Result<(), Unsupported> {
        if pointer.is_new { Ok(()) } else { self.store(pointer, &variable.text) }
    }

    /// Copies a variable to static storage if what it points to would otherwise count as leaked.
    pub(crate) fn keep(&mut self, variable: &Place) -> Result<(), Unsupported> {
        if !self.bounds.keeps_objects {
            return Ok(());
        }
        let name = self.code.fresh(&format!("kept_{}", variable.stem));
        let (ty, value) = (variable.ty.writable(), &variable.text);
        if self.is_in_loop {
            // The values of the earlier iterations stay in a list.
            let (member, new) = (spell(&ty, "value", variable)?, self.code.fresh("kept"));
            self.code.import("malloc", "void *malloc(size_t)");
            self.code.line(format!("static struct {name} {{ {member}; void *earlier; }} *{name};"));
            self.code.line(format!("struct {name} *{new} = malloc(sizeof *{new});"));
            self.code.assume(format!("{new} != 0"));
            self.code
                .line(format!("{new}->value = {value}, {new}->earlier = {name}, {name} = {new};"));
        } else {
            self.code.line(format!("static {};", spell(&ty, &name, variable)?));
            self.code.line(format!("{name} = {value};"));
        }
        Ok(())
    }

    /// Emits code that gives any value to the parameter `place`. A pointer gets no object of its own.
    pub(crate) fn any_argument(&mut self, place: &Place) -> Result<(), Unsupported> {
        if place.ty.target().is_none() {
            return self.fill(place);
        }
        let value = self.code.nondet("pointer", "void *");
        self.store(place, &value)
    }

    /// Emits code that allocates and fills one object of type `ty`, and stores its address in
    /// `pointer`.
    pub(super) fn object(&mut self, pointer: &Place, ty: &Type) -> Result<(), Unsupported> {
        let ty = &ty.writable();
        let is_structure = matches!(ty.kind, Kind::Record(_));
        self.depth += u32::from(is_structure);
        let variable = match &ty.kind {
            Kind::Record(record) if !record.is_union => {
                self.allocate_structure(pointer, ty, record)?
            }
            _ => {
                let variable = self.allocate(pointer, ty, None)?;
                if pointer.is_output && ty.is_number() {
                    self.store(&variable.target(ty), "0")?;
                } else {
                    self.fill(&variable.target(ty))?;
                }
                variable
            }
        };
        self.depth -= u32::from(is_structure);
        self.publish(pointer, &variable)
    }

    /// Emits code that nondeterministically overwrites the already filled pointer `place` with
    /// null.
    pub(super) fn or_null(&mut self, place: &Place) -> Result<(), Unsupported> {
        self.state(place, "may also be null");
        let choice = self.code.nondet("bool", "_Bool");
        self.code.open(&format!("if ({choice})"));
        self.store(&Place { is_new: false, ..place.clone() }, "0")?;
        self.code.close();
        Ok(())
    }

    /// Emits code that sets `place` to an arbitrary non-null pointer from outside the program: a
    /// proof covers any target, and no counterexample may access the target. `when` is a phrase
    /// that qualifies the assumption shown to the user.
    pub(super) fn opaque(&mut self, place: &Place, when: &str) -> Result<(), Unsupported> {
        self.state(place, &format!("{when}is not null; accesses through it are not decided"));
        let value = self.code.nondet("pointer", "void *");
        self.store(place, &value)?;
        self.code.assume(format!("{} != 0", place.text));
        Ok(())
    }

    pub(super) fn beyond_depth(&mut self, place: &Place) -> Result<(), Unsupported> {
        self.opaque(place, &format!("at the end of a chain of {} structures ", self.max_depth))
    }

    pub(super) fn stream(&mut self, place: &Place) -> Result<(), Unsupported> {
        self.state(place, "is an open file");
        self.code.import("fopen", "FILE *fopen(const char *, const char *)");
        self.store(place, &format!(r#"fopen("{STREAM_FILE}", "r+")"#))?;
        self.code.assume(format!("{} != 0", place.text));
        self.release_later("fclose", place, &place.text);
        self.keep(place)
    }
}
