using System.Collections;

namespace ActorCluster.Serialization;

/// <summary>Looks up the objects that were read, during one write. It creates the origins of <see cref="CopiedElements"/> on demand.</summary>
sealed class ReadObjects : IDisposable
{
    readonly UnknownProperties _parsed;
    readonly CopiedElements? _copied;
    readonly HashSet<object> _liveParsed;
    readonly BitArray? _liveCopied;
    UnknownProperties? _expanded;
    ObjectIndex _index;

    /// <param name="read">What was read.</param>
    /// <param name="live">The objects of the written graph.</param>
    public ReadObjects(UnknownProperties read, ReadOnlySpan<object> live)
    {
        _parsed = read;
        _copied = read.Copied;
        _liveParsed = read.Among(live);
        if (_copied is null) return;

        _index.Rebuild(_copied.References);
        _liveCopied = new BitArray(_copied.References.Length);
        foreach (var value in live)
            if (PositionOf(value) is { } position) _liveCopied[position] = true;
    }

    public Origin Root => _parsed.Root;

    public bool Contains(object value) => IsCopied(value) || _parsed.Of(value) is not null;

    public bool IsCopied(object value) => value is not string && PositionOf(value) is not null;

    /// <summary>Returns whether the written graph lacks a value that was read.</summary>
    public bool IsGone(object? value) =>
        value is null or ValueType || !(PositionOf(value) is { } position ? _liveCopied![position] : _liveParsed.Contains(value));

    /// <summary>Returns whether the owner of an object has kept only a copy of it since it was read.</summary>
    public bool IsDetached(Origin origin) => _parsed.IsDetached(origin.Value);

    /// <summary>Returns the origins of the values of some types that the written graph lacks. They include every struct.</summary>
    public List<Origin> GoneAmong(HashSet<Type> types)
    {
        var gone = _parsed.Origins.Where(origin => origin.Members is not null && IsOneOf(origin.Value)).ToList();
        foreach (var copy in _copied is null ? [] : _copied.References)
            if (IsOneOf(copy) && Of(copy) is { } origin) gone.Add(origin);
        return gone;

        bool IsOneOf(object? value) => value is not null && types.Contains(value.GetType()) && IsGone(value);
    }

    /// <inheritdoc cref="UnknownProperties.Of"/>
    public Origin? Of(object value) => _parsed.Of(value) ?? ExpandAround(value)?.Of(value);

    public Origin? At(OriginSlot slot) => slot.Origin ?? (slot.Value is { } copy ? Of(copy) : null);

    /// <inheritdoc cref="UnknownProperties.HolderOf"/>
    public Origin? HolderOf(object? member) =>
        UnknownProperties.IsEvidence(member) ? _parsed.HolderOf(member) ?? ExpandAround(member)?.HolderOf(member) : null;

    /// <summary>Returns the part from which an element was copied, or null.</summary>
    public PlainPart? PartOf(object element) =>
        PositionOf(element) is { } position && _copied!.Locate(position) is var (part, start) && start == position ? part : null;

    /// <summary>Returns the JSON of a result of <see cref="PartOf"/>.</summary>
    public ReadOnlySpan<byte> JsonOf(PlainPart part) => _copied!.Outline.JsonOf(part).Span;

    /// <summary>Gets the unknown properties that an object was read with. Returns false for a new object that may inherit some.</summary>
    public bool TryGetUnknown(object value, out RawProperties? unknown)
    {
        if (PositionOf(value) is { } position)
        {
            var (part, start) = _copied!.Locate(position);
            unknown = part.Unknown![position - start];
            return true;
        }

        var origin = _parsed.Of(value);
        unknown = origin?.Unknown;
        return origin is not null || !_parsed.Types.Contains(value.GetType());
    }

    public void Dispose() => _index.Release();

    int? PositionOf(object reference) => _copied is null ? null : _index.Find(_copied.References, reference);

    /// <summary>Returns origins that include those of the copied element with a reference, or null if no element has it.</summary>
    UnknownProperties? ExpandAround(object reference)
    {
        if (PositionOf(reference) is not { } position) return null;
        var (part, start) = _copied!.Locate(position);
        _expanded ??= new();
        if (_expanded.Of(_copied.References[start]) is null) _copied.Expand(part, start, _expanded);
        return _expanded;
    }
}
