### The texts that the code writes for the screens in crates/console/templates/cases.

## case.rs

case-ends-stated = 已声明首段和末段
case-end-unknown = 记录仪未标记录制的结束
case-start-unknown = 记录仪未标记录制的开始
case-ends-unknown = 记录仪未标记录制的开始和结束

## case_forms.rs

case-cannot-empty = 此项可以修改，但不能清空。
case-now-opened = 已立案。
case-now-at-stage = 案件已进入{ $stage }环节。
case-now-closed = 已结案，等待保管员归档。
case-now-archived = 案件已归档。

## mod.rs

cases-no-match = 您有权查看的案件中没有符合条件的。
cases-progress = 进展
