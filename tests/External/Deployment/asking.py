"""Requests to a program that may not be ready yet."""
import sys
import time
import urllib.error
import urllib.request


def ask(address, path, method, body, token=None):
    headers = {"Authorization": f"Bearer {token}"} if token else {}
    try:
        with urllib.request.urlopen(urllib.request.Request(f"http://{address}{path}", body, headers, method=method), timeout=10) as answer:
            return answer.status, answer.read().decode()
    except urllib.error.HTTPError as error:
        return error.code, error.read().decode()
    except OSError as error:
        return 0, str(error)


def until(address, path, method="GET", body=None, status=200, text="", token=None):
    """Retries until the response has the status and contains the text."""
    end = time.monotonic() + 60
    while (answer := ask(address, path, method, body, token))[0] != status or text not in answer[1]:
        if time.monotonic() > end:
            sys.exit(f"{address} answers {path} with {answer}")
        time.sleep(0.1)
    return answer[1]
