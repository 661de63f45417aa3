//! The words of an import.

use custos_exchange::import::ImportKind::{Cases, Persons, Recorders, Stations, Units};

use super::{Kind, Verdict};
use crate::page::Page;

impl Kind {
    pub(super) fn title(self, page: &Page) -> &'static str {
        match self {
            Self::Records(Units) => page.t("import-units"),
            Self::Records(Persons) => page.t("import-people"),
            Self::Records(Recorders) => page.t("import-recorders"),
            Self::Records(Stations) => page.t("import-stations"),
            Self::Records(Cases) => page.t("common-cases"),
            Self::Dispatch => page.t("import-dispatch-list"),
        }
    }

    pub(super) fn advice(self, page: &Page) -> &'static str {
        match self {
            Self::Records(Units) => page.t("import-units-advice"),
            Self::Records(Persons) => page.t("import-persons-advice"),
            Self::Records(Recorders) => page.t("import-recorders-advice"),
            Self::Records(Stations) => page.t("import-stations-advice"),
            Self::Records(Cases) => page.t("import-cases-advice"),
            Self::Dispatch => page.t("import-dispatch-advice"),
        }
    }

    /// Returns a heading that a file can have for a column.
    pub(super) fn column<'a>(self, page: &Page, column: &'a str) -> &'a str {
        page.t(match (self, column) {
            (Self::Records(Units), "id") => "import-column-units-id",
            (Self::Records(Persons), "id") => "import-column-persons-id",
            (Self::Records(Cases), "id") => "import-column-cases-id",
            (_, "case") => "import-column-case",
            (_, "id") => "import-column-id",
            (Self::Records(Units), "title") => "import-column-units-title",
            (Self::Records(Persons), "title") => "import-column-persons-title",
            (_, "title") => "import-column-title",
            (_, "parent") => "import-column-parent",
            (_, "unit") => "import-column-unit",
            (_, "active") => "import-column-active",
            (_, "role") => "import-column-role",
            (_, "certificate_no") => "import-column-certificate-no",
            (_, "officer") => "import-column-officer",
            (_, "clearance") => "import-column-clearance",
            (_, "classification") => "import-column-classification",
            (_, "model") => "import-column-model",
            (_, "signing_key") => "import-column-signing-key",
            (_, "issued_to") => "import-column-issued-to",
            (_, "case_type") => "import-column-case-type",
            (_, "location") => "import-column-location",
            (_, "officers") => "import-column-officers",
            (_, "parties") => "import-column-parties",
            (_, "custodian") => "import-column-custodian",
            (_, "from") => "import-column-from",
            (_, "until") => "import-column-until",
            (_, "date") => "import-column-date",
            (_, "stage") => "import-column-stage",
            (_, "reference") => "import-column-reference",
            _ => return column,
        })
    }
}

impl Verdict {
    pub(super) fn title(self, page: &Page) -> &'static str {
        match self {
            Self::Faulty => page.t("import-error"),
            Self::Rejected => page.t("import-rejected"),
            Self::Doubtful => page.t("import-warning"),
            Self::Changed => page.t("import-changed"),
            Self::Added => page.t("import-new"),
            Self::Waiting => page.t("import-waits-for-approval"),
            Self::Same => page.t("import-unchanged"),
        }
    }

    pub(super) fn is_listed(self) -> bool {
        self != Self::Same
    }

    pub(super) fn class(self) -> &'static str {
        match self {
            Self::Faulty | Self::Rejected | Self::Doubtful => "tag alert",
            Self::Changed | Self::Added => "tag on",
            Self::Waiting | Self::Same => "tag",
        }
    }
}
