//! Where people begin: the home page, the first steps, the tasks and the help.

pub(crate) mod first_steps;
pub(crate) mod help;
pub(crate) mod home;
pub(crate) mod precautions;
pub(crate) mod tasks;
