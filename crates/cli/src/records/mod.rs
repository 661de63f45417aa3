//! Shows records to people: their state in a few words, table rows and all fields.

mod fields;
mod rows;
mod state;

pub(crate) use fields::{fields, fields_in_state};
pub(crate) use rows::{history_row, row, row_at, row_in_state};
pub(crate) use state::{state, state_at};
