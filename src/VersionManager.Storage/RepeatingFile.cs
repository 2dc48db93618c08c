namespace VersionManager.Storage;

/// <summary>A state file whose failed writes are repeated: for events, which have happened whether the disk accepts them or not.
/// The owner's lock is held at every call.</summary>
/// <typeparam name="T">The content.</typeparam>
/// <param name="file">The file.</param>
/// <param name="clock">The clock of repetitions, one each second.</param>
/// <param name="observer">Is told of failed saves, and of damage.</param>
/// <param name="isReadOnly">For checks: nothing is saved, and damage throws <see cref="InvalidDataException"/>.</param>
public sealed class RepeatingFile<T>(StateFile<T> file, TimeProvider clock, IStateObserver observer, bool isReadOnly = false)
    where T : class, IVersionedState
{
    private static readonly TimeSpan Interval = TimeSpan.FromSeconds(1);

    private readonly Lock _lock = new();
    private T? _pending;
    private ITimer? _timer;

    /// <summary>Whether <see cref="Load"/> found the file damaged.</summary>
    public bool IsLost { get; private set; }

    /// <summary>Reads the file. A damaged one is renamed to <c>NAME.damaged-TIME</c>, so that its owner can do without.</summary>
    /// <param name="read">Reads the file. Whatever it throws means damage, but for the exception below.</param>
    /// <returns>The result of <paramref name="read"/>; null where the file is damaged.</returns>
    /// <exception cref="NewerStateException">A newer daemon wrote the file.</exception>
    public TResult? Load<TResult>(Func<StateFile<T>, TResult?> read)
        where TResult : class
    {
        try
        {
            return read(file);
        }
        catch (Exception e) when (e is not NewerStateException)
        {
            if (isReadOnly)
                throw new InvalidDataException($"{file.Path} cannot be read: {e.Message}", e);
            IsLost = true;
            observer.Damaged(file.Path, DamagedFile.TrySetAside(file.Path, clock), e);
            return null;
        }
    }

    /// <summary>Replaces the content; durable when this returns.</summary>
    /// <exception cref="IOException">The disk is full or failed; the old content is untouched.</exception>
    public void Save(T value)
    {
        if (isReadOnly)
            return;
        lock (_lock)
        {
            file.Save(value);
            Settle();
        }
    }

    /// <summary>Replaces the content, now or as soon as the disk accepts it.</summary>
    public void SaveSoon(T value)
    {
        if (isReadOnly)
            return;
        lock (_lock)
        {
            _pending = value;
            TrySave();
        }
    }

    private void Repeat()
    {
        lock (_lock)
            TrySave();
    }

    private void TrySave()
    {
        if (_pending is not { } value)
            return;
        try
        {
            file.Save(value);
            Settle();
        }
        catch (Exception e) when (e is IOException or UnauthorizedAccessException)
        {
            if (_timer is null)
                observer.NotSaved(file.Path, e);
            _timer ??= clock.CreateTimer(_ => Repeat(), null, Interval, Interval);
        }
    }

    private void Settle()
    {
        _pending = null;
        if (_timer is null)
            return;
        _timer.Dispose();
        _timer = null;
        observer.Saved(file.Path);
    }
}
