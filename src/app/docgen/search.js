const field = document.querySelector("input");
const list = document.getElementById("found");
const up = document.body.dataset.up;

// Ranks entries by the words that they contain. A match in a title counts most.
function find(text) {
  const words = text.toLowerCase().split(/[^a-z0-9_]+/).filter((word) => word.length > 1);
  const patterns = words.map((word) => new RegExp(`\\b${word}${word.length < 4 ? "s?\\b" : ""}`, "i"));
  const rank = ([, title, summary, body]) =>
    patterns.reduce((sum, word) => sum + (word.test(title) ? 6 : word.test(summary) ? 5 : word.test(body) ? 4 : 0), 0);
  return pages.map((page) => [rank(page), page]).filter(([points]) => points > 0).sort((a, b) => b[0] - a[0]).slice(0, 12);
}

field.addEventListener("input", () => {
  const hits = find(field.value);
  list.hidden = field.value.trim() === "";
  list.replaceChildren(
    ...(hits.length ? hits : [[0, ["", "No results", "Try fewer words, or the exact error text."]]]).map(([, [path, title, summary]]) => {
      const item = document.createElement("li");
      const link = document.createElement("a");
      if (path) link.href = up + path;
      link.textContent = title;
      const about = document.createElement("small");
      about.textContent = summary.slice(0, 120);
      item.append(link, about);
      return item;
    }),
  );
});
document.addEventListener("keydown", (event) => {
  if (event.key === "/" && document.activeElement !== field) {
    event.preventDefault();
    field.focus();
  }
});

// Collapse the menu on narrow screens, where it is above the page.
if (matchMedia("(max-width: 48rem)").matches) document.querySelectorAll("details[open]").forEach((part) => (part.open = false));
