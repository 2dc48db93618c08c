using System.Runtime.ExceptionServices;

namespace VersionManager.Recipes.Hooks;

/// <summary>Runs blocking work on threads of its own. Waits for all of it, and then throws the first failure.</summary>
public static class Concurrently
{
    public static void Run(params Action[] actions) => ForEach(actions, actions.Length, action => action());

    /// <summary>For work that changes its thread permanently.</summary>
    public static void OnNewThread(Action action) =>
        Task.Factory.StartNew(action, default, TaskCreationOptions.LongRunning, TaskScheduler.Default).GetAwaiter().GetResult();

    /// <summary>Starts no further item after a failure.</summary>
    public static void ForEach<T>(IReadOnlyList<T> items, int limit, Action<T> action)
    {
        int next = -1;
        ExceptionDispatchInfo? failure = null;
        void Work()
        {
            try
            {
                while (Volatile.Read(ref failure) is null && Interlocked.Increment(ref next) is int index && index < items.Count)
                    action(items[index]);
            }
            catch (Exception error)
            {
                Interlocked.CompareExchange(ref failure, ExceptionDispatchInfo.Capture(error), null);
            }
        }

        List<Thread> threads = [.. items.Take(limit).Skip(1).Select(_ => new Thread(Work))];
        threads.ForEach(thread => thread.Start());
        Work();
        threads.ForEach(thread => thread.Join());
        failure?.Throw();
    }
}
