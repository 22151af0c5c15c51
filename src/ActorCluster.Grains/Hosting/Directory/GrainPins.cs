namespace ActorCluster.Grains.Hosting;

/// <summary>The result of asking for a grain's next activation to run certain builds.</summary>
enum PinResult
{
    /// <summary>The next activation runs one of the builds, so the current one can end.</summary>
    Pinned,

    /// <summary>The grain has just moved, and stays where it is for now.</summary>
    JustMoved,

    /// <summary>None of the builds can read the grain's state.</summary>
    Impossible,
}

/// <summary>
/// Records which builds the next activation of a grain must run. Any call can cause that activation, so without a pin the calls of old methods would
/// keep reactivating a busy grain on its leader. Pins are hints: losing one costs a retry. This class is thread-safe.
/// </summary>
sealed class GrainPins
{
    /// <summary>How long a grain stays on a node when its callers need builds that exclude each other.</summary>
    public const long MinStayMs = 500;

    public const long LifetimeMs = 10_000;

    /// <summary>The maximum number of pins. The length of identities is limited, so this bounds their bytes too.</summary>
    public const int Capacity = 4096;

    readonly Lock _gate = new();
    readonly Dictionary<(string Kind, string Identity), Pin> _pins = [];

    /// <summary>Asks for one of some builds. Those that also fit the grain's other recent calls are preferred.</summary>
    public PinResult Require(string kind, string identity, IReadOnlyList<Build> builds, long nowMs)
    {
        lock (_gate)
        {
            if (Find(kind, identity, nowMs) is { } earlier)
            {
                if (earlier.State == PinResult.Impossible && builds.All(earlier.Builds.Contains)) return PinResult.Impossible;
                if (earlier.State == PinResult.JustMoved && nowMs - earlier.AtMs < MinStayMs) return PinResult.JustMoved;
                if (earlier.State != PinResult.Impossible && builds.Intersect(earlier.Builds).ToArray() is [_, ..] common) builds = common;
            }

            if (_pins.Count >= Capacity) _pins.Clear();
            _pins[(kind, identity)] = new Pin(builds, PinResult.Pinned, nowMs);
            return PinResult.Pinned;
        }
    }

    /// <summary>Returns the pinned builds that can read the grain's state, or nothing. A pin applies to one activation.</summary>
    public Build[] Take(string kind, string identity, Func<Build, bool> readsState, long nowMs)
    {
        lock (_gate)
        {
            if (Find(kind, identity, nowMs) is not { State: PinResult.Pinned } pin) return [];
            var builds = pin.Builds.Where(readsState).ToArray();
            _pins[(kind, identity)] = new Pin(pin.Builds, builds.Length > 0 ? PinResult.JustMoved : PinResult.Impossible, nowMs);
            return builds;
        }
    }

    Pin? Find(string kind, string identity, long nowMs) =>
        _pins.TryGetValue((kind, identity), out var pin) && nowMs - pin.AtMs < LifetimeMs ? pin : null;

    sealed record Pin(IReadOnlyList<Build> Builds, PinResult State, long AtMs);
}
