namespace VersionManager.Recipes.Postgresql.Catalogs;

/// <summary>The ways in which two objects of the same name can differ.</summary>
internal enum Aspect
{
    /// <summary>Also whether the object exists.</summary>
    Definition,
    Expression,
    Owner,
    Privileges,
    Comment,
}

/// <summary>A row of catalog-entries.sql: an object of a database, or a part of one. All text is raw.</summary>
/// <param name="Name">Its kind and its qualified name, as "table public.orders".</param>
/// <param name="Part">Empty for the object itself.</param>
internal sealed record CatalogEntry(string Name, string Part = "")
{
    /// <summary>The arguments of pg_identify_object on its server.</summary>
    public string Address { get; init; } = "";

    /// <summary>Its name in POSTGRES_ACCEPT_CHANGES, which is that of its table if it has one.</summary>
    public string Subject { get; init; } = "";

    public bool IsBuiltIn { get; init; }

    /// <summary>The extension that it belongs to, with empty strings for none.</summary>
    public (string Name, string Version) Extension { get; init; } = ("", "");

    /// <summary>Whether a restore may rightly give it another definition.</summary>
    public bool Varies { get; init; }

    /// <summary>Whether its catalog row was written after initdb or its extension had created it.</summary>
    public bool IsEdited { get; init; }

    /// <summary>A hash, because a definition can hold a password.</summary>
    public string Definition { get; init; } = "";

    /// <summary>The part of the definition that messages may show, as the text of a row or an array.</summary>
    public string Properties { get; init; } = "";

    /// <summary>The names of that row's fields, and after a semicolon a name for the rest of the definition.</summary>
    public string PropertyNames { get; init; } = "";

    /// <summary>Statements with its expressions, which each version prints in its own way.</summary>
    public string Expression { get; init; } = "";

    public string Owner { get; init; } = "";

    public string Privileges { get; init; } = "";

    public string Comment { get; init; } = "";

    /// <summary>A statement that gives a copy this definition, if a dump omits it.</summary>
    public string Repair { get; init; } = "";

    public string this[Aspect aspect] =>
        aspect switch
        {
            Aspect.Definition => $"{Definition} {Extension.Name}",
            Aspect.Expression => Expression,
            Aspect.Owner => Owner,
            Aspect.Privileges => Privileges,
            _ => Comment,
        };
}
