// SPDX-License-Identifier: Apache-2.0
//! `--emit-program`: the program with all its loops replaced, as a file or as one patch.

use std::collections::BTreeMap;
use std::path::Path;

use cfa::Source;
use file_io::{Kind, shown};
use loopabs::{Loops, Report, Strategy};
use session::Failure;

use super::clock::{Progress, print};
use super::job::{Job, is_patch, kind_of, relative_paths};
use super::validation::{Destination, Emitted};

/// The strategy of each loop, by its index.
type Choice = BTreeMap<usize, Strategy>;

impl Job<'_> {
    /// Writes the abstracted program to `path`. Returns false if an abstraction that leads to a
    /// proof is required and none is found.
    pub(super) fn program(&self, path: &Path, reports: &[Report]) -> Result<bool, Failure> {
        let is_patch = is_patch(path);
        if self.input.units.len() != 1 && !is_patch {
            Err("--emit-program: several files need a patch; give it a name that ends in .patch"
                .to_owned())?;
        }
        let found = match &self.args.strategies {
            Some(_) => Some(self.summaries_for(self.first_applicable())?),
            None => self.proving(reports)?,
        };
        let Some((strategies, loops)) = found else {
            print("No program is written: no abstraction leads to a proof; see --strategies")?;
            if let Some(name) = &self.args.input.entry_function {
                print(&format!(
                    "Next: the arguments of '{name}' are arbitrary here. If it needs valid pointers, \
                     call it from a harness with a function 'main'"
                ))?;
            }
            return Ok(false);
        };
        let mut chosen: Choice =
            reports.iter().map(|report| (report.site, strategies[report.site])).collect();
        let name = shown(path);
        let mut sources = self.program.checked.sources[..self.input.units.len()].to_vec();
        let mut notes = Vec::new();
        let mut text = String::new();
        if is_patch {
            let (root, paths) = relative_paths(&self.input)?;
            for (file, source) in sources.iter_mut().enumerate() {
                if self.replaced_in(file, &chosen).is_empty() && !loops.library().changes(file) {
                    continue;
                }
                let emitted = self.emit_valid(&loops, file, &mut chosen, Destination::InPlace)?;
                text += &self.patch(file, &paths[file], &emitted.text)?;
                source.text = emitted.preprocessed;
                notes.extend(emitted.notes);
            }
            notes.push(format!("apply it with `patch -p1` in {}", shown(root)));
        } else {
            let emitted = self.emit_valid(&loops, 0, &mut chosen, Destination::File(path))?;
            sources[0] = Source { name: name.clone(), text: emitted.preprocessed };
            (text, notes) = (emitted.text, emitted.notes);
        }
        if text.is_empty() {
            // `patch` accepts an empty file, but none that has only a seal.
            self.clock.remove_stale()?;
        }
        self.clock.write(
            path,
            if text.is_empty() { Kind::Editable } else { kind_of(path) },
            &text,
        )?;

        let used = |Report { site, location, .. }: &Report| {
            format!("{} at {}:{}", chosen[site], location.file, location.line)
        };
        let replaced = reports.iter().filter(|report| chosen[&report.site] != Strategy::Base);
        let mut listed = Vec::from_iter(replaced.map(used));
        listed.extend(loops.library().summarised().map(|name| format!("m for {name}")));
        let listed =
            if listed.is_empty() { "no loop is replaced".to_owned() } else { listed.join(", ") };
        print(&format!("program {name}: {listed}"))?;
        notes.iter().try_for_each(|note| print(&format!("{name}: {note}")))?;
        if self.args.check {
            *self.clock.progress() = Progress::Checking(name.clone());
            self.verify(&name, &sources)?;
        }
        Ok(true)
    }

    /// The part of `chosen` that replaces loops of a file.
    fn replaced_in(&self, file: usize, chosen: &Choice) -> Choice {
        let mut part = chosen.clone();
        part.retain(|&site, strategy| {
            *strategy != Strategy::Base
                && self.program.loop_sites.sites[site].span.file as usize == file
        });
        part
    }

    /// Emits a file. A replacement that fails validation is reported, and withdrawn from `chosen`.
    fn emit_valid(
        &self,
        loops: &Loops,
        file: usize,
        chosen: &mut Choice,
        to: Destination<'_>,
    ) -> Result<Emitted, Failure> {
        if let Ok(emitted) = self.emit(loops, file, chosen, to) {
            return Ok(emitted);
        }
        let mut valid = Choice::new();
        for (site, strategy) in self.replaced_in(file, chosen) {
            valid.insert(site, strategy);
            if let Err(reason) = self.emit(loops, file, &valid, to) {
                valid.remove(&site);
                chosen.insert(site, Strategy::Base);
                let location = self.program.location(self.program.loop_sites.sites[site].span);
                print(&format!("loop {location} is left alone: {reason}"))?;
            }
        }
        let name = &self.program.checked.sources[file].name;
        self.emit(loops, file, &valid, to)
            .map_err(|why| Failure::Usage(format!("cannot rewrite {name}: {why}")))
    }

    fn first_applicable(&self) -> Vec<Strategy> {
        let first = |site: usize| {
            let applies = |strategy: &&Strategy| self.loops.is_emittable(site, **strategy);
            self.wanted.iter().find(applies).copied().unwrap_or(Strategy::Base)
        };
        (0..self.program.loop_sites.sites.len()).map(first).collect()
    }
}
