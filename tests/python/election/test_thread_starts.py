"""The interpreter does not end while the library starts a thread."""


def test_an_exit_waits_for_a_start_under_way(programs):
    code = """
        import threading, time
        from interrex._common.background import spawn
        start, begun = threading.Thread.start, threading.Event()
        def start_slowly(thread):
            begun.set()
            time.sleep(0.2)
            start(thread)
            print("started")
        threading.Thread.start = start_slowly
        start(threading.Thread(target=spawn, args=("late", int), daemon=True))
        begun.wait()
    """
    assert programs(code).finish() == "started"


def test_a_later_exit_handler_still_gets_its_threads(programs):
    code = """
        import atexit, threading
        exiting, ran = threading.Event(), threading.Event()
        atexit.register(lambda: (exiting.set(), print(ran.wait())))
        from interrex._common.background import spawn
        spawn("early", lambda: (exiting.wait(), spawn("late", int)))
        threading.Thread.start = lambda _: ran.set()  # some versions refuse a real start by then
    """
    assert programs(code).finish() == "True"
