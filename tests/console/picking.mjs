// Uses the picker of cases, people and units.

/**
 * Types into the picker of a field, and chooses the first record that has `name`.
 * @type {(scope: any, field: string, typed: string, name?: string) => Promise<void>}
 */
export async function pick(scope, field, typed, name = typed) {
  const picker = scope.locator(`record-picker:defined:visible:has([name="${field}"])`).last();
  await picker.getByRole('combobox').fill(typed);
  await picker.locator('[role=listbox]:not([aria-busy])').getByRole('option', { name }).first().click();
}
