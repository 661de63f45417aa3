"""Opens one page in Qt WebEngine. When the page asks for a file or a folder, the next line of the input names it."""

import sys

from PyQt5.QtCore import QUrl
from PyQt5.QtWebEngineWidgets import QWebEnginePage, QWebEngineView
from PyQt5.QtWidgets import QApplication


class Page(QWebEnginePage):
    def chooseFiles(self, *_):
        return [input()]


def save(download):
    download.setDownloadDirectory(sys.argv[1])
    download.accept()


application = QApplication(["window"])
view = QWebEngineView()
page = Page(view)
page.profile().downloadRequested.connect(save)
view.setPage(page)
view.resize(1280, 800)
view.load(QUrl("about:blank"))
view.show()
application.exec()
