namespace ActorCluster.Serialization;

/// <summary>
/// Writes the plain parts of a value with their plans, during one pass of the codecs. Like <see cref="PlanCatalog"/>, it reports no errors.
/// Invariant: an attempt that fails leaves no trace in the output or in the findings.
/// </summary>
sealed class PartWriter(CodecCatalog catalog, WalkFindings findings) : IDisposable
{
    readonly WrittenJsonCopier _objects = new(catalog.Plans.Earlier, records: false);
    readonly WrittenJsonCopier _json = new(catalog.Plans.Earlier, records: catalog.Purpose == Purpose.State);
    readonly JsonOutput _output = JsonOutput.Rent(catalog.WriterOptions);
    PooledList<PlainPart> _parts;

    GraphWriter Writer => field ??= new(catalog, _output.Json, findings, null) { Copier = _json };

    /// <summary>Writes a value, or returns false if it is not plain.</summary>
    /// <param name="owner">The pass.</param>
    /// <param name="plan">The plan of the value's location.</param>
    /// <param name="value">The value.</param>
    /// <param name="start">The position at which its JSON will start.</param>
    public bool TryWrite(GraphWriter owner, Plan plan, object value, int start)
    {
        // Only in the first pass does a plan recognize an enclosing object.
        if ((findings.IsComplete && findings.HasCycles) || findings.Unknown?.MayConcern(plan) == true) return false;
        var (objects, json) = (_objects.Progress, _json.Progress);
        var (seen, computed) = (findings.Objects.Length, findings.Computed?.Count ?? 0);
        if (Attempt(owner, plan, value, start)) return true;

        (_objects.Progress, _json.Progress) = (objects, json);
        findings.Truncate(seen);
        findings.Computed?.RemoveRange(computed, findings.Computed.Count - computed);
        return false;
    }

    /// <summary>Returns the result of the last pass, which has written some JSON.</summary>
    public Encoded Complete(Type type, object? value, ReadOnlySpan<byte> whole)
    {
        // A turn that has changed nothing allocates neither the JSON nor its entries again.
        var unchanged = catalog.Plans.Earlier is { } earlier && whole.SequenceEqual(earlier.Json) ? earlier : null;
        var json = unchanged?.Json ?? whole.ToArray();
        return new Encoded(type, value, json, findings)
        {
            Outline = _parts.Count == 0 ? null : new Outline(whole, _parts.Keep()) { HasUnknown = findings.Unknown is not null },
            Written = unchanged ?? _json.Complete(catalog.Plans.Options, json),
        };
    }

    public void Dispose()
    {
        _parts.Release();
        _json.Dispose();
        _output.Dispose();
    }

    bool Attempt(GraphWriter owner, Plan plan, object value, int start)
    {
        try
        {
            if (!plan.SameObject(value, value, findings)) return false;
            if (findings.NeedsSecondPass && !plan.HasGetters)
            {
                owner.Json.WriteNullValue();
                return true;
            }

            var copy = plan.CopyRoot(value, _objects)!;
            var getters = Writer.GettersRun;
            _output.Reset();
            Writer.Offset = (start, owner.Depth);
            if (!plan.TryWriteRoot(Writer, copy)) return false;
            if (Writer.GettersRun > getters && !plan.SameRoot(copy, value)) return false;

            var json = _output.Flush();
            owner.Json.WriteRawValue(json, skipInputValidation: true);
            _parts.Add(new PlainPart(copy, plan, start, json.Length));
            return true;
        }
        catch (Exception e) when (e is not OutOfMemoryException)
        {
            return false;
        }
    }
}
