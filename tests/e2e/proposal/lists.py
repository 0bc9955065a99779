"""Saves one price list in the forms of spreadsheets, and with mistakes."""

import csv
import io
import random
import resource
from collections.abc import Callable
from decimal import Decimal
from pathlib import Path
from typing import Literal

import page
import projects
from projects import SELECTORS, Result

Table = list[list[str]]


def german(text: str) -> str:
    return text.translate(str.maketrans(",.", ".,"))


def saved(table: Table, delimiter: str = ",", end: str = "\n", quote_all: bool = False) -> str:
    stream = io.StringIO()
    quoting: Literal[0, 1] = csv.QUOTE_ALL if quote_all else csv.QUOTE_MINIMAL
    csv.writer(stream, delimiter=delimiter, lineterminator=end, quoting=quoting).writerows(table)
    return stream.getvalue()


class Quotation:
    """A small design with a price for each part."""

    def __init__(self) -> None:
        self.project = projects.write(Path("project"), projects.template("serving"), {"only": "model_hosts = 2"})
        self.outputs = projects.outputs(self.project, "only")

        invented = projects.invent_prices([self.outputs], random.Random(1))
        self.prices = {part: int(price) + Decimal("0.35") for part, price in invented.items()}
        self.total = sum(self.prices[projects.key(row)] * int(row["count"]) for row in self.outputs.parts)

    def table(self, write: Callable[[Decimal], str] = str, heading: str = "price_usd") -> Table:
        return [[*SELECTORS, heading], *([*part, write(price)] for part, price in self.prices.items())]

    def run(self, content: str | bytes) -> Result:
        (self.project / "prices.csv").write_bytes(content.encode() if isinstance(content, str) else content)
        return projects.propose(self.project, "prices.csv")


def total(result: Result) -> list[Decimal | str]:
    return page.figures(result.body().one(".total").text)


def forms(quotation: Quotation) -> dict[str, str | bytes]:
    plain, commas = quotation.table(), quotation.table(lambda price: german(str(price)))

    def styled(write: Callable[[Decimal], str], delimiter: str, heading: str = "price") -> str:
        return saved(quotation.table(write, heading), delimiter, "\r\n")

    bom = quotation.outputs.bom
    whole = [
        [*bom[0], "price_usd"],
        *([*row.values(), str(quotation.prices.get(projects.key(row), ""))] for row in bom),
    ]
    noted = [["Note", *plain[0]], *(['2 years; "gold",\non site', *row] for row in plain[1:])]
    return {
        "plain": saved(plain),
        "byte order mark and CRLF": saved(plain, end="\r\n").encode("utf-8-sig"),
        "CR": saved(plain, end="\r"),
        "no final newline": saved(plain).rstrip(),
        "UTF-16 with tabs": saved(plain, "\t", "\r\n").encode("utf-16"),
        "UTF-16, big-endian": ("\ufeff" + saved(commas, "\t")).encode("utf-16-be"),
        "semicolons and points": saved(plain, ";"),
        "semicolons and commas": saved(commas, ";"),
        "quoted decimal commas": saved(commas),
        "sep=": "sep=;\r\n" + saved(commas, ";", "\r\n"),
        "all cells quoted": saved(plain, quote_all=True),
        "1,234.35": styled(lambda price: f"{price:,}", ","),
        "1.234,35": styled(lambda price: german(f"{price:,}"), ";"),
        "1 234,35": styled(lambda price: german(f"{price:,}").replace(".", "\u202f"), ";"),
        "1'234.35": styled(lambda price: f"CHF {price:,}".replace(",", "'"), ";"),
        "$1,234.35": styled(lambda price: f"${price:,}", ",", "Unit price (USD)"),
        "accounting format": styled(lambda price: f" $ {price:,} ", ","),
        "1.234,35 €": styled(lambda price: german(f"{price:,}\xa0€"), ";", "price_eur"),
        "all of bom.csv": saved(whole),
        "notes with line breaks": saved(noted),
        "reversed columns": saved([row[::-1] for row in plain]),
        "empty columns and rows": saved([[*row, "", ""] for row in plain] + [[""] * 10]),
        "title and total": saved([["Quotation"], [], *plain, ["Total", *[""] * 6, "99"]]),
    }


def mistakes(quotation: Quotation) -> dict[str, tuple[str | bytes, str]]:
    """Each list, and the words that its error must have."""
    plain = quotation.table()

    def with_price(text: str) -> str:
        return saved([*plain[:-1], [*plain[-1][:-1], text]])

    # A currency in the header would decide the mark.
    without_currency = [[*plain[0][:-1], "price"], *quotation.table(lambda _: "1,500")[1:]]

    last = f"prices.csv:{len(plain)}: "
    return {
        "ambiguous commas": (saved(without_currency), "can separate thousands or decimals"),
        "ambiguous points": (saved(quotation.table(lambda _: "1.500"), ";"), "can separate thousands or decimals"),
        "both marks": (with_price("12,50"), last + "this price has the decimal mark `,`"),
        "two currencies": (with_price("€12.50"), last + "this price is in €"),
        "two prices": (saved([*plain, [*plain[1][:-1], "7"]]), f"lines 2 and {len(plain) + 1} give different prices"),
        "unquoted comma": (saved(plain).rstrip() + ",50\n", last + "the row has more cells"),
        "unclosed quote": (saved(plain) + '"rack,1\n', "quot"),
        "no price column": (saved([row[:-1] for row in plain]), "add a column"),
        "two price columns": (saved([[*row, row[-1]] for row in plain]), "several columns"),
        "Windows-1252": (with_price("12.50 €").encode("cp1252"), "not UTF-8"),
        "empty": ("", "add a column"),
        "failed formula": (with_price("#REF!"), f"{last}the formula of this cell failed with #REF!"),
    } | {
        text: (with_price(text), f"{last}`{text}` is not a price")
        for text in ["900/month", "-5", "(5.00)", "1.2E+05", "9" * 40]
    }


def test_forms() -> None:
    quotation = Quotation()
    lists, wrong = forms(quotation), {}
    for name, content in lists.items():
        result = quotation.run(content)
        if result.code or total(result) != [quotation.total] or "prices.csv" in result.errors:
            wrong[name] = result.errors or total(result)

    print(f"{len(lists)} forms")
    assert not wrong, wrong


def test_mistakes() -> None:
    quotation = Quotation()
    lists, wrong = mistakes(quotation), {}
    for name, (content, words) in lists.items():
        result = quotation.run(content)
        if result.code == 0 or result.html or words not in result.errors:
            wrong[name] = result.errors

    print(f"{len(lists)} mistakes")
    assert not wrong, wrong


def test_remarks() -> None:
    quotation = Quotation()
    plain = quotation.table()
    line = str(len(plain) + 1)

    for row, words in [
        (["switch", "absent", *[""] * 5, "5"], "matching no part"),
        (["gpu", *[""] * 6, "5"], "the servers include them"),
        (plain[1], "the same price"),
    ]:
        result = quotation.run(saved([*plain, row]))
        assert total(result) == [quotation.total]
        for place in (result.errors, result.body().one(".note").text):
            assert words in place and line in place, place

    result = quotation.run(saved([*plain[:-1], [*plain[-1][:-1], ""]]))
    (part,) = (part for part in quotation.outputs.parts if list(projects.key(part)) == plain[-1][:-1])
    assert total(result) == ["at least", quotation.total - Decimal(plain[-1][-1]) * int(part["count"])]


def test_long_list() -> None:
    quotation = Quotation()
    others = [["cable", f"other-{number}", *[""] * 5, f"{number}.25"] for number in range(10_000)]

    def seconds(table: Table) -> float:
        """Processor time, which depends less on the machine's load."""
        before = sum(resource.getrusage(resource.RUSAGE_CHILDREN)[:2])
        result = quotation.run(saved(table))
        assert total(result) == [quotation.total]
        assert len(result.errors) < 1000, "the warning lists too many rows"
        return sum(resource.getrusage(resource.RUSAGE_CHILDREN)[:2]) - before

    more = seconds(quotation.table() + others) - seconds(quotation.table())
    print(f"10,000 rows take {more:.2f} s more")
    assert more < 1


def test_user_text() -> None:
    text = "<script>x()</script> <img src=x> &amp; </td></title>"
    design = projects.template("serving").replace("cluster serving", f"/// {text}\ncluster serving")
    design += f'/// {text}\nassert "{text}" != "<hr>"\nassert "<hr>" == "<hr>"\n'
    project = projects.write(Path("project"), design, {"one": "model_hosts = 1", "two": "model_hosts = 2"})

    name = "<hr>&amp;.csv"
    (project / name).write_text(saved([["class", "model", "price"], ["system", "", "1"], ["switch", text, "2"]]))
    result = projects.propose(project, name)

    body, document = result.body(), page.read(result.html)
    assert not {node.tag for node in document.walk()} & {"script", "img", "hr", "link"}
    assert body.all("h1")[0].text == text and text in document.one("title").text
    assert text in body.cells[0].row(text)[0].text
    assert name in body.all("footer")[0].text and name in body.one(".note").text
