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
    ElementWriter? _elements;

    GraphWriter Writer => field ??= new(catalog, _output.Json, findings, null) { Copier = _json };

    /// <summary>Writes a value, or returns false if it is not plain.</summary>
    /// <param name="owner">The pass.</param>
    /// <param name="plan">The plan of the value's location.</param>
    /// <param name="value">The value.</param>
    /// <param name="start">The position at which its JSON will start.</param>
    public bool TryWrite(GraphWriter owner, Plan plan, object value, int start) =>
        findings.Unknown?.MayConcern(plan) != true && TryWrite(owner, plan, value, start, elements: null);

    /// <summary>Writes an element of a collection, which may have unknown properties, or returns false if it is not plain.</summary>
    public bool TryWriteElement(GraphWriter owner, Plan plan, object value, int start)
    {
        if (findings.Unknown is { } unknown && !ElementWriter.Supports(plan, unknown)) return false;

        // Only the second pass has origins. The output of the first one is discarded.
        if (owner.Origins is { } origins) _elements ??= new ElementWriter(catalog, _output, findings, origins.Read);
        return TryWrite(owner, plan, value, start, _elements);
    }

    /// <summary>Returns the result of the last pass, which has written some JSON.</summary>
    public Encoded Complete(Type type, object? value, ReadOnlySpan<byte> whole)
    {
        // A turn that has changed nothing allocates neither the JSON nor its entries again.
        var unchanged = catalog.Plans.Earlier is { } earlier && whole.SequenceEqual(earlier.Json) ? earlier : null;
        var json = unchanged?.Json ?? whole.ToArray();
        return new Encoded(type, value, json, findings)
        {
            Outline = _parts.Count == 0 ? null : new Outline(json, _parts.Keep()) { TypesWithUnknown = findings.Unknown?.Types },
            Written = unchanged ?? _json.Complete(catalog.Plans.Options, json),
        };
    }

    public void Dispose()
    {
        _parts.Release();
        _elements?.Dispose();
        _json.Dispose();
        _output.Dispose();
    }

    bool TryWrite(GraphWriter owner, Plan plan, object value, int start, ElementWriter? elements)
    {
        // Only in the first pass does a plan recognize an enclosing object.
        if (findings.IsComplete && findings.HasCycles) return false;
        var (objects, json) = (_objects.Progress, _json.Progress);
        var (seen, computed) = (findings.Objects.Length, findings.Computed?.Count ?? 0);
        if (Attempt(owner, plan, value, start, elements)) return true;

        (_objects.Progress, _json.Progress) = (objects, json);
        findings.Truncate(seen);
        findings.Computed?.RemoveRange(computed, findings.Computed.Count - computed);
        return false;
    }

    void Append(GraphWriter owner, PlainPart part, int start, ReadOnlySpan<byte> json)
    {
        owner.Json.WriteRawValue(json, skipInputValidation: true);
        _parts.Add(part with { Start = start, Length = json.Length });
    }

    bool Attempt(GraphWriter owner, Plan plan, object value, int start, ElementWriter? elements)
    {
        try
        {
            if (!plan.SameObject(value, value, findings)) return false;
            if (findings.NeedsSecondPass && !plan.HasGetters)
            {
                owner.Json.WriteNullValue();
                return true;
            }

            if (elements?.FindUnchanged(plan, value, owner.Depth, out var json) is { } unchanged)
            {
                Append(owner, unchanged, start, json);
                return true;
            }

            var prepared = elements is null ? new PlainPart(plan.CopyRoot(value, _objects)!, plan, 0, 0) : elements.Prepare(plan, value);
            if (prepared is not { } part) return false;

            var writer = elements?.Writer ?? Writer;
            var getters = writer.GettersRun;
            _output.Reset();
            writer.Offset = (start, owner.Depth);
            if (!plan.TryWriteRoot(writer, part.Value)) return false;
            if (writer.GettersRun > getters && !plan.SameRoot(part.Value, value)) return false;

            Append(owner, part, start, _output.Flush());
            return true;
        }
        catch (Exception e) when (e is not OutOfMemoryException)
        {
            return false;
        }
    }
}
