# SPDX-License-Identifier: Apache-2.0
"""A TCP proxy that adds latency without reordering bytes or limiting bandwidth."""

import asyncio
import contextlib
import threading


class DelayProxy:
    """Listens on `port` of 127.0.0.1 and forwards connections to `target_port`.

    `delay` is in seconds per direction. It can be changed at any time and applies to the bytes that arrive afterwards.
    """

    def __init__(self, port, target_port, delay):
        self.delay = delay
        self._port, self._target = port, target_port
        self._loop = asyncio.new_event_loop()
        self._thread = threading.Thread(target=self._loop.run_forever, daemon=True)

    def __enter__(self):
        self._thread.start()
        asyncio.run_coroutine_threadsafe(self._open(), self._loop).result(10)
        return self

    def __exit__(self, *_):
        asyncio.run_coroutine_threadsafe(self._close(), self._loop).result(10)
        self._loop.call_soon_threadsafe(self._loop.stop)
        self._thread.join(10)

    async def _open(self):
        self._server = await asyncio.start_server(self._connected, "127.0.0.1", self._port)

    async def _close(self):
        self._server.close()
        others = [task for task in asyncio.all_tasks() if task is not asyncio.current_task()]
        for task in others:
            task.cancel()
        await asyncio.gather(*others, return_exceptions=True)

    async def _connected(self, reader, writer):
        try:
            onward_reader, onward_writer = await asyncio.open_connection("127.0.0.1", self._target)
        except OSError:
            writer.close()
            return
        await asyncio.gather(self._forward(reader, onward_writer), self._forward(onward_reader, writer))

    async def _forward(self, reader, writer):
        last = 0.0
        with contextlib.suppress(OSError):
            while part := await reader.read(65536):
                # Preserve the order of bytes even if the delay has been reduced.
                last = max(last, self._loop.time() + self.delay)
                self._loop.call_at(last, self._deliver, writer, part)
        self._loop.call_at(max(last, self._loop.time() + self.delay), writer.close)

    @staticmethod
    def _deliver(writer, part):
        if not writer.is_closing():
            writer.write(part)
