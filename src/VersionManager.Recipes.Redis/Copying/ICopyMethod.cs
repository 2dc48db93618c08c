namespace VersionManager.Recipes.Redis.Copying;

/// <summary>A way to make the target's keys equal to the source's.</summary>
internal interface ICopyMethod
{
    /// <summary>Copies until the lag is small. A further call only catches up.</summary>
    void Precopy();

    /// <summary>After the pre-copy, applies the writes so far. Returns false if that needs a new snapshot.</summary>
    bool Advance();

    /// <summary>Lets the next hook continue where <see cref="Advance"/> has stopped.</summary>
    void SavePosition();

    /// <summary>Applies all that the source has executed so far, and refreshes the INFO of both servers.</summary>
    void CatchUp();

    /// <summary>Makes the target independent of the source.</summary>
    void Finish();
}
