namespace ActorCluster.Grains.Turns;

/// <summary>What background work that was interrupted must do next.</summary>
enum CrashVerdict
{
    /// <summary>It may run.</summary>
    Run,

    /// <summary>It must try again later, because other work that crashes have interrupted is running.</summary>
    Wait,

    /// <summary>It must not run again, because it has ended too many processes.</summary>
    Stop,
}

/// <summary>Applies the crash policy of messages and reminders to background work that its grain resumes, until it is disposed.</summary>
interface ICrashWatch : IDisposable
{
    /// <summary>Decides whether the work may run again.</summary>
    /// <param name="interruptions">How often it has lost its activation, for any reason, while it ran and made no progress.</param>
    CrashVerdict Resume(int interruptions);

    /// <summary>Notes that the work has advanced, so that earlier crashes no longer count against it.</summary>
    void NoteProgress();
}
