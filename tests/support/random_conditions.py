# SPDX-License-Identifier: Apache-2.0
"""Random payloads and filters with every kind of condition: full text, datetime, geo, value counts and slices.

Values come from small sets, so that conditions often match. All randomness comes from the given `random.Random`.
"""

from random import Random
from typing import Any

Json = Any

WORDS = ["red", "Red", "shoe", "shoes", "running", "über", "ÜBER", "x1", "42", "中文", "e-mail", "don't"]
SEPARATORS = [" ", " ", ", ", "-", "_", "  ", "/", "\n", ". "]
DAYS = ["2024-01-01", "2024-01-02T03:04:05Z", "2024-01-02T03:04:05.0000009Z", "2024-01-02 05:04:05+02:00", "2024-1-2 3:4:5",
        "1969-12-31T23:59:59.9999995Z", "1970-01-01T00:00:00Z", "2024-01-02T03:04", "no day", "2024-13-01"]
BOUNDS = ["2024-01-02T03:04:05Z", "2024-01-02T03:04:05.0000001Z", "2024-01-01", "1969-12-31T23:59:59.999999Z", "2023-06-01T00:00:00+02:00"]
VALUE_PATHS = ["t", "t[]", "t[0]", "d", "g", "n", "o.t", "o.n", "a[].t", "a[].d", "a[].g", "a[].n", "a[].i[].t", "a[0].t", "a.t", "none"]
INNER_PATHS = ["t", "d", "g", "n", "t[]", "i[].t", "none"]


class RandomConditions:
    def __init__(self, rng: Random, ids: list[int | str]) -> None:
        self.rng = rng
        self.ids = ids

    # -- payloads -----------------------------------------------------------------------------

    def text(self, most: int = 4) -> str:
        words = [self.rng.choice(WORDS) for _ in range(self.rng.randrange(most + 1))]
        return "".join(word + self.rng.choice(SEPARATORS) for word in words) if self.rng.random() < 0.3 else self.rng.choice(SEPARATORS).join(words)

    def degrees(self, most: int) -> float:
        """Returns a coordinate that is usually on a grid, so that points often lie on boundaries."""
        return self.rng.choice([self.rng.randrange(-most // 10, most // 10 + 1) * 10, self.rng.randrange(-2, 3) * 10,
                                round(self.rng.uniform(-20, 20), 2)])

    def place(self) -> dict[str, float]:
        return {"lon": self.degrees(180), "lat": self.degrees(90)}

    def number(self) -> float:
        return self.rng.choice([self.rng.randrange(-2, 5), self.rng.randrange(-2, 5), self.rng.randrange(-4, 9) / 2])

    def _several(self, make: Any) -> Json:
        draw = self.rng.random()
        if draw < 0.6:
            return make()
        if draw < 0.85:
            return [make() for _ in range(self.rng.randrange(4))]
        return self.rng.choice([None, [], {}, [None], [None, make()], [[make()]], True, 3, "red", {"lon": "1", "lat": 2}, {"lat": 1}])

    def _fields(self) -> dict[str, Json]:
        makers = {"t": self.text, "d": lambda: self.rng.choice(DAYS), "g": self.place, "n": self.number}
        return {key: self._several(make) for key, make in makers.items() if self.rng.random() < 0.7}

    def element(self) -> Json:
        if self.rng.random() < 0.08:
            return self.rng.choice([5, "red", None, [{"t": "red"}]])
        made = self._fields()
        if self.rng.random() < 0.4:
            made["i"] = [{"t": self.text(2)} for _ in range(self.rng.randrange(3))]
        return made

    def payload(self) -> dict[str, Json]:
        made = self._fields()
        if self.rng.random() < 0.4:
            made["o"] = self._fields()
        if self.rng.random() < 0.7:
            made["a"] = self.element() if self.rng.random() < 0.1 else [self.element() for _ in range(self.rng.randrange(4))]
        return made

    # -- filters ------------------------------------------------------------------------------

    def _match(self) -> dict[str, Json]:
        form = self.rng.choice(["text", "text", "text_any", "phrase", "phrase", "prefix", "substring", "value", "any", "except"])
        if form in ("any", "except"):
            make = self.text if self.rng.random() < 0.5 else lambda: self.rng.randrange(-2, 5)
            return {form: [make() for _ in range(self.rng.randrange(4))]}
        if form == "value":
            return {form: self.rng.choice([self.text(1), self.rng.randrange(-2, 5)])}
        text = self.text(2)
        return {form: text[self.rng.randrange(2):] if form in ("prefix", "substring") else text}

    def _bounds(self, make: Any) -> dict[str, Json]:
        return {name: make() for name in self.rng.sample(["gt", "gte", "lt", "lte"], self.rng.randrange(1, 3))}

    def _ring(self) -> dict[str, Json]:
        points = [self.place() for _ in range(self.rng.randrange(3, 7))]
        if self.rng.random() < 0.5:
            west, east = sorted([self.degrees(180), self.degrees(180)])
            south, north = sorted([self.degrees(90), self.degrees(90)])
            points = [{"lon": x, "lat": y} for x, y in ((west, south), (east, south), (east, north), (west, north))]
        return {"points": points + points[:1]}

    def _clause(self) -> dict[str, Json]:
        kind = self.rng.randrange(12)
        if kind < 5:
            return {"match": self._match()}
        if kind == 5:
            return {"range": self._bounds(self.number)}
        if kind == 6:
            return {"range": self._bounds(lambda: self.rng.choice(BOUNDS))}
        if kind == 7:
            return {"geo_radius": {"center": self.place(), "radius": self.rng.choice([0, 1, 2e5, 2e6, 1e7, 3e7])}}
        if kind == 8:
            return {"geo_bounding_box": {"top_left": self.place(), "bottom_right": self.place()}}
        if kind == 9:
            holes = [self._ring() for _ in range(self.rng.randrange(2))]
            return {"geo_polygon": {"exterior": self._ring(), **({"interiors": holes} if holes else {})}}
        if kind == 10:
            return {"values_count": self._bounds(lambda: self.rng.randrange(4))}
        return {"is_null": self.rng.random() < 0.5}

    def _field(self, paths: list[str]) -> dict[str, Json]:
        """Returns a field condition, usually on a field whose type suits the clause."""
        clause = self._clause()
        (name, operand), = clause.items()
        texts = any(isinstance(bound, str) for bound in operand.values()) if isinstance(operand, dict) else False
        kind = "g" if name.startswith("geo") else ("d" if texts else "n") if name == "range" else "t"
        suitable = [path for path in paths if path.replace("[]", "").replace("[0]", "").split(".")[-1] == kind]
        return {"key": self.rng.choice(suitable if suitable and self.rng.random() < 0.75 else paths), **clause}

    def _inner(self) -> dict[str, Json]:
        if self.rng.random() < 0.1:
            return {self.rng.choice(["is_null", "is_empty"]): {"key": self.rng.choice(INNER_PATHS)}}
        if self.rng.random() < 0.15:
            return {"nested": {"key": "i", "filter": {"must": [{"key": "t", "match": self._match()}]}}}
        return self._field(INNER_PATHS)

    def condition(self, depth: int = 1) -> dict[str, Json]:
        kind = self.rng.randrange(16)
        if kind == 0:
            return {self.rng.choice(["is_null", "is_empty"]): {"key": self.rng.choice(VALUE_PATHS)}}
        if kind == 1:
            return {"has_id": self.rng.sample(self.ids, self.rng.randrange(len(self.ids) // 2))}
        if kind == 2:
            total = self.rng.randrange(1, 5)
            return {"slice": {"total": total, "index": self.rng.randrange(total)}}
        if kind == 3:
            return {"has_vector": self.rng.choice(["", "other"])}
        if kind < 7:
            clause = self.rng.choice(["must", "must", "should", "must_not"])
            return {"nested": {"key": self.rng.choice(["a", "a[]", "o"]),
                               "filter": {clause: [self._inner() for _ in range(self.rng.randrange(1, 3))]}}}
        if kind == 7 and depth > 0:
            return self.filter(depth - 1)
        return self._field(VALUE_PATHS)

    def filter(self, depth: int = 1) -> dict[str, Json]:
        if self.rng.random() < 0.5:
            return {self.rng.choice(["must", "must", "must_not"]): [self.condition(depth)]}
        made: dict[str, Json] = {clause: [self.condition(depth) for _ in range(self.rng.randrange(1, 3))]
                                 for clause in ("must", "should", "must_not") if self.rng.random() < 0.4}
        if self.rng.random() < 0.2 or not made:
            conditions = [self.condition(depth) for _ in range(3)]
            made["min_should"] = {"conditions": conditions, "min_count": self.rng.randrange(1, 4)}
        return made
