"""Value added tax. Books have a reduced rate."""

PERCENT = {"books": 7}


def tax_of(net: int, category: str) -> int:
    return (net * PERCENT.get(category, 19) + 50) // 100
