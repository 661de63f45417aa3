### The texts of crates/console/templates/log.

## log.html

log-newest-first = 按时间倒序
log-download-as-table-csv = 导出表格（CSV）
log-evidence = 证据（文件名或编号）
log-changes-of-case = 案件的办理记录
log-action = 操作类型
log-first-day = 开始日期
log-last-day = 结束日期
log-clear = 清除条件
log-only-about = 仅显示此对象的记录：{ $subject }
log-several-items = 有多份证据符合，请选择一份，或输入更完整的名称。
log-thumbnails-folded = 浏览列表时显示缩略图的记录已收起。
log-show-them = 展开
log-about = 对象
log-not-shown-to-you = 无权查看
log-all-its-entries = 全部记录
log-no-newer-match = 较新的记录中没有符合条件的，请继续查找更早的记录。
log-no-match = 在您有权查看的记录中，没有符合条件的。
log-earlier-entries = 更早的记录
