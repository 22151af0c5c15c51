using ActorCluster.Protocol.Grains;
using ActorCluster.Serialization;

namespace ActorCluster.Grains.Features.Transfer;

/// <summary>Turns the values of one grain that may not reach its state into warnings or into one error, as the import's options say.</summary>
sealed class OrleansLosses(TransferGrain given, Action<string> warn)
{
    const int MaxNamesInError = 4;

    readonly List<string> _unknown = [], _omitted = [];

    /// <summary>Gets or sets whether unknown properties are preserved. Those of events are not.</summary>
    public bool KeepsUnknown { get; set; } = true;

    public void Warn(string text) => warn(text);

    /// <summary>Reports a value that no member receives. <see cref="ImportEncoder"/> warns of those that the state preserves.</summary>
    public void AddUnknown(Type owner, string name, bool canBeKept)
    {
        var text = $"{TypeNames.Display(owner)} stores no property '{GraphPath.Printable(name)}'";
        if (given.RejectsUnknown) Add(_unknown, text);
        else if (!canBeKept || !KeepsUnknown) warn($"{text}, so its value is discarded");
    }

    /// <summary>Reports an object that System.Text.Json reads as a whole, which skips unknown properties silently.</summary>
    public void AddUnverified(Type type)
    {
        var text = $"the members of {TypeNames.Display(type)} cannot be checked, because its serializer options have a ReferenceHandler";
        if (given.RejectsUnknown) Add(_unknown, text);
        else warn(text);
    }

    /// <summary>Reports an absent member that has an initializer, and returns whether it gets its default value instead.</summary>
    public bool ResetsOmitted(Type owner, StoredMember member)
    {
        var name = $"{TypeNames.Display(owner)}.{member.Name}";
        if (given.Omitted == OmittedMembers.Fail) Add(_omitted, name);
        if (given.Omitted == OmittedMembers.Warn) warn($"{name} gets its initial value, but Orleans may have omitted a 0, false or null");
        return given.Omitted == OmittedMembers.Default;
    }

    /// <exception cref="InvalidDataException">The options do not allow one of the losses.</exception>
    public void ThrowIfRejected()
    {
        if (_unknown.Count > 0)
            throw new InvalidDataException($"{string.Join("; ", _unknown)}. Add a member or a [JsonPropertyName], or use --allow-unknown");
        if (_omitted.Count > 0)
            throw new InvalidDataException(
                $"Orleans stored no value for {string.Join(", ", _omitted)}. Use --omitted default if it was 0, false or null, which Orleans omits, "
                + "or --omitted initial to take the initializer's value");
    }

    static void Add(List<string> texts, string text)
    {
        if (texts.Count < MaxNamesInError && !texts.Contains(text)) texts.Add(text);
    }
}
