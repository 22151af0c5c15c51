using ActorCluster.Grains;

namespace ActorCluster.Engine.Tests.Model;

/// <summary>Gives the interpreter the protected members of a grain, whichever base class it has.</summary>
sealed record GrainAccess(
    Action<Action<IGrainCaller>> Send,
    Action<string, TimeSpan, Action<IGrainCaller>> Remind,
    Func<TimeSpan, TimeSpan, Action<IGrainCaller>, bool, IDisposable> StartTimer,
    Func<TimeSpan, TimeSpan, Action, bool, IDisposable> StartActionTimer,
    Func<TimeSpan, TimeSpan, Func<Task>, bool, IDisposable> StartTaskTimer,
    Action<string, object> Publish,
    Action<KeyedTopic, string, object> PublishKeyed,
    Func<string, DurableDictionary<int, List<int>>> GetDictionary,
    Action KeepChanges,
    Action DeactivateOnIdle,
    Action<TimeSpan> DelayDeactivation)
{
    public required Func<IList<int>> LoadState { get; init; }

    /// <summary>Gets the action that stores the marks, or null if the state is changed in place.</summary>
    public Action<IList<int>>? SaveState { get; init; }

    public required Action<string> Pad { get; init; }

    DurableDictionary<int, List<int>> Rows => GetDictionary("rows");

    public IList<int> Load(Store store)
    {
        if (store == Store.State) return LoadState();
        return Rows.TryGetValue(0, out var marks) ? marks : [];
    }

    public void Save(Store store, IList<int> marks)
    {
        if (store == Store.State) SaveState?.Invoke(marks);
        else Rows[0] = (List<int>)marks;
    }
}
