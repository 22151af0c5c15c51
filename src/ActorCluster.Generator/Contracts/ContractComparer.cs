using System.Globalization;

namespace ActorCluster.Generator.Contracts;

/// <summary>Finds the changes to interfaces and grains that break old callers, old hosts, stored calls or stored state.</summary>
sealed class ContractComparer(Entry recorded, Entry current)
{
    readonly List<Break> _breaks = [];
    readonly TypeComparer _types = new(recorded, current);

    /// <summary>Returns the incompatible changes, and adds to the current contract the removed members that stored data can still have.</summary>
    public List<Break> Compare()
    {
        foreach (var old in recorded.All("interface")) CompareInterface(old);
        foreach (var old in recorded.All("grain")) CompareGrain(old);
        foreach (var old in recorded.All("event")) CompareEvent(old);
        foreach (var old in recorded.All("item")) CompareItem(old);
        return [.. _breaks.Concat(_types.Breaks).GroupBy(found => found.Change, (_, same) => same.First())];
    }

    void CompareInterface(Entry old)
    {
        var now = current.Find("interface", old.Name) ?? current.All("interface").Where(other => Accepts(other, old.Name))
            .OrderBy(other => recorded.Find("interface", other.Name) is not null).FirstOrDefault();
        if (now is null)
        {
            var fix = old.Name.Contains('-')
                ? "Keep it, or add [WireName] with the previous name to the renamed interface or type argument"
                : $"Keep it, or add [WireName(\"{old.Name}\")] to the renamed interface";
            Report(old, $"The interface {old.Name} was removed or renamed", fix);
            return;
        }

        if (old.Tag("kind") is var kind && kind != now.Tag("kind"))
            Report(now, $"The kind of {old.Name} changed from '{kind}' to '{now.Tag("kind")}'", $"Keep the state with [Grain(\"{kind}\")]");
        if (old.Tag("key") != now.Tag("key"))
            Report(now, $"The key type of {old.Name} changed, and with it the identities", $"Derive it from {old.Tag("key") ?? "IGrain"}");
        if (old.Tag("naming") != now.Tag("naming"))
            Report(now, $"The JSON naming policy of {old.Name} changed", "Keep the policy, and use the new one in a new interface");
        CompareAliases(old, now, old.Name);
        foreach (var method in old.Children)
        {
            var name = $"{old.Name}.{method.Name}";
            if (now.Children.Find(other => Accepts(other, method.Name)) is { } same) CompareMethod(method, same, name);
            else Report(now, $"The method {name} was removed or renamed", $"Keep it, or add [WireName(\"{method.Name}\")] to its new declaration");
        }
    }

    void CompareMethod(Entry old, Entry now, string name)
    {
        CompareAliases(old, now, name);
        if (old.Value.Length > 0) _types.Compare(old, now, $"the result of {name}", Usage.Result);
        else if (now.Value.StartsWith("stream<", StringComparison.Ordinal))
            Report(now, $"{name} now returns a stream, which old callers cannot read", "Add a method for the stream");
        foreach (var removed in old.TagValues("removed").Except(now.TagValues("removed")))
            Report(now, $"{name} no longer ignores the argument '{removed}', which stored calls can have", $"Keep [WireRemoved(\"{removed}\")]");

        var added = now.Children.ToList();
        foreach (var parameter in old.Children)
        {
            var subject = $"parameter '{parameter.Name}' of {name}";
            var isRemoved = now.TagValues("removed").Contains(parameter.Name);
            var isOnly = old.Children.Count == 1 && now.Children.Count == 1 && !isRemoved;
            if (now.Children.Find(other => isOnly || Accepts(other, parameter.Name)) is { } same)
            {
                added.Remove(same);
                CompareParameter(parameter, same, subject);
            }
            else if (!isRemoved)
            {
                added.Clear(); // One of them is probably this parameter, and one error is enough.
                Report(now, $"The {subject} was removed or renamed",
                    $"Add [WireName(\"{parameter.Name}\")] to the renamed parameter, or [WireRemoved(\"{parameter.Name}\")] to the method");
            }
            else if (!IsOptional(parameter))
            {
                Report(now, $"The {subject} was removed, but old hosts require it", "Make it optional, deploy that version, and then remove it");
            }
        }

        foreach (var parameter in added.Where(parameter => !IsOptional(parameter)))
            Report(parameter, $"The new parameter '{parameter.Name}' of {name} is required, but old callers do not send it",
                "Put it last, with a default value and [WireAdded]");
    }

    void CompareParameter(Entry old, Entry now, string subject)
    {
        CompareAliases(old, now, $"the {subject}");
        _types.Compare(old, now, $"the {subject}", Usage.Argument);
        if (IsOptional(old) && !IsOptional(now))
            Report(now, $"The {subject} became required, but old calls can omit it", "Keep it optional or nullable");
        else if (old.Tag("added") is { } value && value != now.Tag("added"))
            Report(now, $"The default of the {subject} changed, but old calls rely on it", $"Keep [WireAdded] and the default value ({value})");
    }

    void CompareAliases(Entry old, Entry now, string subject)
    {
        foreach (var alias in old.TagValues("alias").Where(alias => !Accepts(now, alias)))
            Report(now, $"The alias '{alias}' of {subject} was removed, but stored calls can use it", $"Keep [WireAlias(\"{alias}\")]");
    }

    void CompareGrain(Entry old)
    {
        // Several classes can have one kind if the application registers only one of them.
        if (current.All("grain").Where(other => other.Name == old.Name).OrderBy(other => other.Value != old.Value).FirstOrDefault() is not { } now)
        {
            Report(old, $"No grain class has the kind '{old.Name}', so its stored state is unreachable",
                $"Keep the class, and keep its kind with [Grain(\"{old.Name}\")]");
            return;
        }

        var version = VersionOf(old);
        if (VersionOf(now) < version)
            Report(now, $"The StateVersion of '{old.Name}' decreased from {version} to {VersionOf(now)}", $"Keep StateVersion = {version}");
        else if (VersionOf(now) == version) _types.Compare(old, now, $"the state of '{old.Name}'", Usage.State(old.Name, version));
        foreach (var history in old.All("history"))
        {
            if (now.Find("history", history.Name) is { } same) _types.Compare(history, same, $"the events of '{old.Name}'", Usage.PastEvent);
            else Report(now, $"'{old.Name}' is no longer event-sourced, so its history is unreachable", "Keep its base class");
        }

        foreach (var collection in old.All("collection"))
        {
            var subject = $"collection '{collection.Name}' of '{old.Name}'";
            if (now.Find("collection", collection.Name) is { } same) _types.Compare(collection, same, $"the {subject}", Usage.Item);
            else Report(now, $"The {subject} was removed or renamed, so its items are unreachable", "Keep the name until every grain has cleared it");
        }
    }

    void CompareEvent(Entry old)
    {
        // Two types can have one name, and the other one does not replace this one.
        var named = current.All("event").Where(other => Accepts(other, old.Name)).ToList();
        var now = named.Find(other => other.Value == old.Value) ?? named.Find(other => !recorded.Children.Exists(other.HasSameLine));
        if (now is null)
        {
            Report(old, $"The event {old.Name} was removed or renamed", $"Keep it, or add [WireName(\"{old.Name}\")] to the renamed type");
            return;
        }

        CompareAliases(old, now, $"the event {old.Name}");
        _types.Compare(old, now, $"the event {old.Name}", Usage.Event);
    }

    /// <summary>The name of an item's class is not stored, so a new class can be the renamed one.</summary>
    void CompareItem(Entry old)
    {
        var added = current.All("item").Where(other => recorded.Find("item", other.Name) is null).ToList();
        var isOnlyRemoved = recorded.All("item").Count(other => current.Find("item", other.Name) is null) == 1;
        var now = current.Find("item", old.Name) ?? added.Find(other => Accepts(other, old.Name))
            ?? (isOnlyRemoved && added.Count == 1 ? added[0] : null);
        if (now is not null) _types.Compare(old, now, $"the table item {old.Name}", Usage.TableItem);
    }

    void Report(Entry at, string change, string fix) => _breaks.Add(new Break(at.Location, change, fix));

    static bool Accepts(Entry entry, string name) => entry.Names.Select(Entry.WithoutNamespace).Contains(Entry.WithoutNamespace(name));

    static bool IsOptional(Entry parameter) => parameter.Tags.Contains("optional");

    static uint VersionOf(Entry grain) => uint.TryParse(grain.Tag("version"), NumberStyles.None, CultureInfo.InvariantCulture, out var n) ? n : 0;
}
