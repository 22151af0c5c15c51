namespace ActorCluster.Grains.Turns;

/// <summary>What a grain's code needs from the activation that runs it.</summary>
interface IGrainActivation
{
    /// <summary>Starts background work, unless the activation has ended. Only the mailbox calls this method.</summary>
    void StartInBackground(Func<BackgroundWork, Task> work, CapturedObjects? captured);

    /// <summary>Notes that a long poll returns without what it waited for.</summary>
    void NoteExpiredWait();
}
