using ActorCluster.Raft;

namespace ActorCluster.Simulation;

/// <summary>
/// A simulated network of links between endpoints, which are numbered from 0. Each direction of a link has its own random number generator, and can
/// be cut or slowed separately. A message is dropped if its link is cut when it is sent or when it would arrive.
/// </summary>
sealed class SimNetwork
{
    readonly SimWorld _world;
    readonly Xoshiro256?[,] _random;
    readonly bool[,] _cut;
    readonly int[,] _extraDelayMicros;

    public SimNetwork(SimWorld world, int endpoints, NetworkFaults faults)
    {
        _world = world;
        Endpoints = endpoints;
        Faults = faults;
        _cut = new bool[endpoints, endpoints];
        _extraDelayMicros = new int[endpoints, endpoints];
        _random = new Xoshiro256?[endpoints, endpoints];
    }

    public int Endpoints { get; }

    /// <summary>Gets or sets the network's faults. They are changed when a run heals.</summary>
    public NetworkFaults Faults { get; set; }

    public long Sent { get; private set; }

    public long Lost { get; private set; }

    public long Duplicated { get; private set; }

    /// <summary>Sends a message. <paramref name="deliver"/> runs at the receiver zero, one or two times.</summary>
    public void Send(int from, int to, Action deliver) => Post(from, to, () =>
    {
        if (Arrives(from, to)) deliver();
    });

    /// <summary>
    /// Sends a message with less overhead, for high-volume senders. The action that runs at the receiver must first call <see cref="Arrives"/>
    /// itself.
    /// </summary>
    public void Post(int from, int to, Action arrive)
    {
        Sent++;
        // Created lazily, because a thousand endpoints have a million links.
        var random = _random[from, to] ??= _world.RandomFor($"network/{from}-{to}");
        var lost = random.Chance(Faults.Loss);
        var copies = random.Chance(Faults.Duplicate) ? 2 : 1;
        if (lost || _cut[from, to])
        {
            Lost++;
            return;
        }

        if (copies == 2) Duplicated++;
        for (var copy = 0; copy < copies; copy++)
        {
            var delay = random.Next(Faults.MinDelayMicros, Faults.MaxDelayMicros + 1) + _extraDelayMicros[from, to];
            if (random.Chance(Faults.Straggle)) delay += random.Next(Faults.MaxStraggleMicros + 1);
            _world.After(delay, arrive);
        }
    }

    /// <summary>Returns whether a posted message gets through when it arrives. Call this once for each copy.</summary>
    public bool Arrives(int from, int to)
    {
        if (!_cut[from, to]) return true;
        Lost++;
        return false;
    }

    /// <summary>Cuts one direction of a link.</summary>
    public void Cut(int from, int to) => _cut[from, to] = true;

    /// <summary>Returns whether one direction of a link is cut.</summary>
    public bool IsCut(int from, int to) => _cut[from, to];

    /// <summary>Adds a delay to one direction of a link.</summary>
    public void Slow(int from, int to, int extraDelayMicros) => _extraDelayMicros[from, to] = extraDelayMicros;

    /// <summary>
    /// Cuts both directions between every member of <paramref name="side"/> and every other endpoint below <paramref name="count"/>.
    /// </summary>
    public void Partition(IReadOnlyCollection<int> side, int count)
    {
        for (var a = 0; a < count; a++)
            for (var b = 0; b < count; b++)
                if (side.Contains(a) != side.Contains(b)) _cut[a, b] = true;
    }

    /// <summary>Restores both directions of one link.</summary>
    public void Join(int a, int b) => _cut[a, b] = _cut[b, a] = false;

    /// <summary>Restores every link to working order at its normal speed.</summary>
    public void Mend()
    {
        Array.Clear(_cut);
        Array.Clear(_extraDelayMicros);
    }
}
