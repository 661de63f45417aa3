### The texts of crates/console/templates/import.

## import.html

import-columns = 表头：{ $columns }
import-download-empty-table = 下载空白表格
import-preview-hint = 确认预览之前，不会作任何更改。
import-sheet = 工作表（有多个时才需填写）
import-choose-file = 选择文件（XLSX 或 CSV）
import-done = 导入完成。
import-proposed = 已提交，另一位管理员批准后生效。
import-stopped = 导入已中止，尚未导入的内容见下方预览。

## import_preview.html

import-preview-title = 预览
import-preview-faulty = 请改正文件中的错误，然后重新选择文件。
import-preview-empty = 没有可导入的内容。
import-preview-without-rejected = 只导入可导入的行
import-preview-submit = 确认导入
import-preview-needs-approval = 导入后须由另一位管理员批准。
import-preview-line = 行号
import-preview-outcome = 结果
import-preview-content = 内容
import-preview-further-lines = 未列出的同类行数：{ $count }
