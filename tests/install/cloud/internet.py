"""The "internet" of start.sh: internet.py ADDRESS FOLDER REPORTS

Serves the files of FOLDER. What is PUT becomes a line of the file REPORTS; as from a presigned address of S3, a content type is refused.
"""

import functools
import http.server
import sys


class Internet(http.server.SimpleHTTPRequestHandler):
    def do_PUT(self) -> None:
        body = self.rfile.read(int(self.headers["Content-Length"]))
        if self.headers["Content-Type"] is not None:
            self.send_error(403, "SignatureDoesNotMatch")
            return
        with open(sys.argv[3], "ab") as file:
            file.write(self.path.encode() + b" " + body + b"\n")
        self.send_response(200)
        self.send_header("Content-Length", "0")
        self.end_headers()


if __name__ == "__main__":
    http.server.ThreadingHTTPServer((sys.argv[1], 80), functools.partial(Internet, directory=sys.argv[2])).serve_forever()
