//! Shows records to people: their state in a few words, table rows and all fields.

mod fields;
mod rows;
mod state;

pub(crate) use fields::{fields, fields_at};
pub(crate) use rows::{history_row, row, row_at};
pub(crate) use state::state;
