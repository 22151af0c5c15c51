namespace ActorCluster.Workflows;

/// <summary>
/// Finds the attempts of one execution that change what they have captured, which a replay would lack. A change counts against every running attempt
/// that has the variable, unless the workflow's own code has made it. This class is thread-safe.
/// </summary>
sealed class CapturedData(WorkflowData data, ControlReplay control)
{
    readonly Lock _gate = new();
    readonly List<CapturedValue> _values = [];
    bool _isSuspended;
    TaskCompletionSource? _resumed;
    volatile bool _hasChanged;

    public WorkflowData Data => data;

    /// <summary>Gets whether an attempt or a validator has changed the data, which later code must not see.</summary>
    public bool HasChanged => _hasChanged;

    /// <summary>Starts to watch the variables of an operation, or of a validator. No workflow code may be running.</summary>
    public CaptureWatch Watch(Operation? operation, Captures captures)
    {
        var watch = new CaptureWatch(this, operation) { HasServices = captures.HasServices };
        lock (_gate)
        {
            foreach (var (index, variable) in captures.Variables.Index())
            {
                if (!variable.CanChange) continue;
                var value = _values.Find(known => known.Variable.Is(variable)) ?? new CapturedValue(variable, Fingerprint.Of(variable, data));
                watch.HasServices |= value.Last.HasServices;
                if (value.Last.Rejected is { } type)
                {
                    watch.Reject(variable, type);
                    continue;
                }

                if (value.Watches.Count == 0) _values.Add(value);
                value.Watches.Add((watch, index));
                watch.Values.Add(value);
            }
        }

        return watch;
    }

    /// <summary>Returns the variables that have changed so far. It waits while workflow code runs, whose changes must be excluded first.</summary>
    public async ValueTask<string[]> ChangesOfAsync(CaptureWatch watch)
    {
        while (true)
        {
            Task resumed;
            lock (_gate)
            {
                if (!_isSuspended || watch.Values.Count == 0) return ChangesOf(watch);
                resumed = (_resumed ??= new(TaskCreationOptions.RunContinuationsAsynchronously)).Task;
            }

            await resumed;
        }
    }

    /// <summary>Returns the variables that have changed so far. No workflow code may be running.</summary>
    public string[] ChangesOf(CaptureWatch watch)
    {
        lock (_gate)
        {
            foreach (var value in watch.Values) Compare(value);
            return [.. watch.Changed];
        }
    }

    public void End(CaptureWatch watch)
    {
        lock (_gate)
        {
            foreach (var value in watch.Values)
            {
                value.Watches.RemoveAll(one => one.Watch == watch);
                if (value.Watches.Count == 0) _values.Remove(value);
            }

            watch.Values.Clear();
        }
    }

    /// <summary>Prepares for workflow code to run.</summary>
    public void Suspend()
    {
        lock (_gate)
        {
            foreach (var value in _values) Compare(value);
            _isSuspended = true;
        }
    }

    /// <summary>Accepts the changes that workflow code has made. The attempts have run meanwhile, so any other change is theirs.</summary>
    public void Resume()
    {
        lock (_gate)
        {
            List<(CapturedValue Value, Fingerprint Before)>? changed = null;
            foreach (var value in _values)
            {
                var before = value.Last;
                value.Last = Fingerprint.Of(value.Variable, data);
                if (value.Last != before) (changed ??= []).Add((value, before));
            }

            if (changed is not null) BlameUnlessReplayed(changed);
            Release();
        }
    }

    /// <summary>Ends the suspension, also if the workflow's code has not returned.</summary>
    public void Release()
    {
        lock (_gate)
        {
            _isSuspended = false;
            _resumed?.SetResult();
            _resumed = null;
        }
    }

    void BlameUnlessReplayed(List<(CapturedValue Value, Fingerprint Before)> changed)
    {
        control.CatchUp(includesLast: false);
        var earlier = changed.ConvertAll(one => InControl(one.Value));
        control.CatchUp(includesLast: true);
        foreach (var ((value, before), replayedBefore) in changed.Zip(earlier))
        {
            // Data with a timestamp or a random ID differs between executions, which then only show whether the code changes it.
            var replayed = InControl(value);
            var isOfCode = replayed != replayedBefore && (replayedBefore?.Data != before.Data || replayed?.Data == value.Last.Data);
            if (!isOfCode) Blame(value);
        }

        Fingerprint? InControl(CapturedValue value) => control.FingerprintOf(value.Watches[0].Watch.Operation!.Number, value.Watches[0].Index);
    }

    void Compare(CapturedValue value)
    {
        var before = value.Last;
        value.Last = Fingerprint.Of(value.Variable, data);
        if (value.Last != before) Blame(value);
    }

    /// <summary>A step that discards its changes to a field does not stop the parallel ones that could only reach it through <c>this</c>.</summary>
    void Blame(CapturedValue value)
    {
        var isDiscarded = value.Watches.Exists(one => one.Watch.Discards);
        foreach (var (watch, index) in value.Watches)
        {
            if (watch.Discards || !isDiscarded || watch.Operation!.Variables[index].IsNamed) watch.Changed.Add(value.Variable.Name);
        }

        _hasChanged = true;
    }
}
