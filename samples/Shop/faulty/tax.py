"""Value added tax, with a typing error: books get the standard rate."""

PERCENT = {"book": 7}


def tax_of(net: int, category: str) -> int:
    return (net * PERCENT.get(category, 19) + 50) // 100
