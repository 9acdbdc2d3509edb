// SPDX-License-Identifier: Apache-2.0
//! Lets a command generate its own documentation.
//!
//! The options with which a command describes itself to `man` and to shells.

// A doc comment would replace the description of the command that includes these options.
#[expect(missing_docs)]
#[derive(Clone, Debug, clap::Args)]
#[command(next_help_heading = "Information")]
pub struct SelfDescription {
    /// Print a shell completion script.
    #[arg(long, value_name = "SHELL")]
    completions: Option<clap_complete::Shell>,
    /// Print the manual page.
    #[arg(long)]
    man: bool,
}

impl SelfDescription {
    /// The requested text about the command `C`, if any.
    pub fn text<C: clap::CommandFactory>(&self) -> Option<String> {
        let mut text = Vec::new();
        match self.completions {
            Some(shell) => {
                let name = C::command().get_name().to_owned();
                clap_complete::generate(shell, &mut C::command(), name, &mut text);
            }
            None if self.man => {
                // Writing to a vector cannot fail.
                let _ = clap_mangen::Man::new(C::command()).render(&mut text);
            }
            None => return None,
        }
        Some(String::from_utf8_lossy(&text).into_owned())
    }
}
