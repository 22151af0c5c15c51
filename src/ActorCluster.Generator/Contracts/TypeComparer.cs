namespace ActorCluster.Generator.Contracts;

/// <summary>Compares two versions of a type by their JSON, so that the name of a class matters only where it is stored.</summary>
sealed class TypeComparer(Entry recorded, Entry current)
{
    /// <summary>In each chain, a type can read every value of the types before it.</summary>
    static readonly string[][] Widenings =
    [
        ["sbyte", "short", "int", "long", "decimal"], ["byte", "ushort", "uint", "ulong", "decimal"], ["byte", "short", "int", "double"],
        ["byte", "ushort", "int", "long"], ["uint", "long"], ["float", "double"], ["char", "string"], ["set", "list"],
    ];

    readonly ILookup<string, Entry> _recorded = TypesOf(recorded), _current = TypesOf(current);
    readonly HashSet<(Entry Old, Entry Now, Usage Usage)> _visited = [];

    public List<Break> Breaks { get; } = [];

    /// <summary>Compares the types of two entries, and all types that they reach.</summary>
    public void Compare(Entry old, Entry now, string subject, Usage usage)
    {
        if (Matches(old.Value, now.Value, usage)) return;
        var fix = now.Keyword == "member" ? "Use a member with a new name for the new type" : "Keep the type";
        Report(old, now, usage, $"The type of {subject} changed from {old.Value} to {(now.Value.Length == 0 ? "void" : now.Value)}", fix);
    }

    bool Matches(string old, string now, Usage usage)
    {
        if (now.EndsWith("?", StringComparison.Ordinal))
            return (usage.CanWiden || old.EndsWith("?", StringComparison.Ordinal)) && Matches(old.TrimEnd('?'), now.TrimEnd('?'), usage);
        if (old.EndsWith("?", StringComparison.Ordinal)) return false;
        if (_recorded[old].FirstOrDefault() is { } before && _current[now].FirstOrDefault() is { } after)
        {
            if (before.Keyword != after.Keyword) return false;
            if (!_visited.Add((before, after, usage))) return true;
            if (before.Keyword == "enum") CompareEnum(before, after, usage);
            else CompareObject(before, after, usage);
            return true;
        }

        var (from, to) = (Split(old), Split(now));
        var isWider = usage.CanWiden && Array.Exists(Widenings, chain => chain.SkipWhile(name => name != from[0]).Contains(to[0]));
        if (from.Count != to.Count || (from[0] != to[0] && !isWider)) return false;
        // The keys of a durable dictionary are binary, and ulong has its own encoding.
        if (from[0] == "DurableDictionary" && (from[1] == "ulong") != (to[1] == "ulong")) return false;
        return Enumerable.Range(1, from.Count - 1).All(i => Matches(from[i], to[i], usage));
    }

    void CompareEnum(Entry old, Entry now, Usage usage)
    {
        if (old.Tag("by") != now.Tag("by"))
        {
            Report(old, now, usage, $"{old.Name} was written by {old.Tag("by")} and is now written by {now.Tag("by")}", "Keep its JSON converter");
            return;
        }

        foreach (var value in old.Children)
        {
            var (name, same) = ($"{old.Name}.{value.Name}", now.Find("value", value.Name));
            if (old.Tag("by") == "name")
            {
                if (same is null)
                    Report(value, now, usage, $"{name} was removed or renamed", $"Keep the name with [JsonStringEnumMemberName(\"{value.Name}\")]");
            }
            else if (same is null && old.Tags.Contains("key"))
            {
                Report(value, now, usage, $"{name} was removed or renamed, but the keys of dictionaries are written by name", "Keep the name");
            }
            else if (same is not null && same.Value != value.Value)
            {
                Report(value, same, usage, $"{name} changed from {value.Value} to {same.Value}", $"Declare it as {value.Name} = {value.Value}");
            }
            else if (!now.Children.Exists(other => other.Value == value.Value))
            {
                Report(value, now, usage, $"{name} was removed", $"Keep it as [Obsolete] {value.Name} = {value.Value}");
            }
        }
    }

    void CompareObject(Entry old, Entry now, Usage usage)
    {
        if (old.Tag("discriminator") != now.Tag("discriminator"))
            Report(old, now, usage, $"The discriminator property of {old.Name} changed", $"Keep the name '{old.Tag("discriminator") ?? "$type"}'");
        if (!now.Tags.Contains("abstract")) CompareMembers(old, now, usage);
        else if (!old.Tags.Contains("abstract")) Report(old, now, usage, $"{old.Name} became abstract", "Keep it concrete");

        foreach (var one in old.All("case"))
        {
            if (now.Find("case", one.Name) is { } same) Compare(one, same, one.Name, usage);
            else Report(one, now, usage, $"The case {one.Name} of {old.Name} was removed or renamed", "Keep the type and its name");
        }

        foreach (var derived in old.All("derived"))
        {
            var tag = derived.Tag("discriminator");
            var named = now.All("derived").Where(d => d.Tag("discriminator") == tag && (tag is not null || d.Name == derived.Name)).ToList();
            if ((named.Count == 1 ? named[0] : named.Find(d => d.Value == derived.Value)) is { } same) Compare(derived, same, derived.Name, usage);
            else Report(derived, now, usage, $"The name '{tag ?? derived.Name}' no longer identifies a type that derives from {old.Name}",
                tag is null ? "Keep the class and its name" : "Keep the discriminator in [JsonDerivedType]");
        }
    }

    void CompareMembers(Entry old, Entry now, Usage usage)
    {
        var successors = old.All("member").ToLookup(member => SuccessorOf(member, now, usage));
        var added = now.All("member").Where(member => !successors.Contains(member)).ToList();
        foreach (var member in now.All("member").Where(member => IsRequired(member) && !successors[member].Any(IsRequired)))
            Report(old, member, usage, $"{now.Name}.{member.Name} is now required, but old data can lack it", "Give it an initial value instead");

        foreach (var member in old.All("member").Concat(usage.IsStored ? old.All("removed") : []))
        {
            var name = $"{old.Name}.{member.Name}";
            if (SuccessorOf(member, now, usage) is { } same)
            {
                Compare(member, same, name, usage);
                CompareEarlierNames(member, same, now, usage);
                continue;
            }

            if (member.Keyword == "member" && now.Find("ignored", member.Name) is null && (added.Count > 0 || !usage.IsStored))
                Report(member, added.Find(other => other.Value == member.Value) ?? now, usage, $"{name} was removed or renamed",
                    $"Add [WireName(\"{member.Name}\")] to the renamed member, or keep the removed one with [JsonIgnore]");
            else if (IsRequired(member))
                Report(member, now, usage, $"{name} was removed, but the old version requires it", "First deploy a version that does not require it");

            // Stored data keeps the value, so a later member of this name must be able to read it.
            if (usage.IsStored && now.Find("removed", member.Name) is null) now.Children.Add(new Entry("removed", member.Name, member.Value));
        }
    }

    void CompareEarlierNames(Entry old, Entry now, Entry type, Usage usage)
    {
        foreach (var name in old.TagValues("was").Where(name => usage.IsStored && !Reads(now, name))) ReportLost(name, "Keep");

        // Release 0.5.0 wrote some fields only under the name of a getter, through which that data is still read.
        if (old.Tag("getter") is not { } getter || (usage.IsStored && Reads(now, getter))) return;
        if (type.Getters.Contains(getter)) now.With("getter", getter);
        else if (!now.TagValues("was").Contains(getter)) ReportLost(getter, "Keep that property, or give the field");

        void ReportLost(string name, string fix) =>
            Report(old, now, usage, $"{type.Name}.{now.Name} no longer reads '{name}', which old data can have", $"{fix} [WireAlias(\"{name}\")]");
    }

    void Report(Entry old, Entry now, Usage usage, string change, string fix) =>
        Breaks.Add(new Break(now.Location ?? old.Location, change, $"{fix}, or {usage.Alternative}"));

    /// <summary>Finds the member of a current type that gets the value of a recorded one.</summary>
    static Entry? SuccessorOf(Entry member, Entry type, Usage usage) =>
        type.Find("member", member.Name) ?? type.All("member").FirstOrDefault(other => usage.IsStored && Reads(other, member.Name));

    static bool Reads(Entry member, string name) => member.Names.Concat(member.TagValues("was")).Contains(name);

    static bool IsRequired(Entry member) => member.Tags.Contains("required");

    static ILookup<string, Entry> TypesOf(Entry root) => root.All("type").Concat(root.All("enum")).ToLookup(entry => entry.Name);

    /// <summary>Splits <c>map&lt;string,list&lt;int&gt;&gt;</c> into its name and its two arguments.</summary>
    static List<string> Split(string type)
    {
        List<string> parts = [];
        for (int i = 0, start = 0, depth = 0; i < type.Length; i++)
        {
            if (type[i] == '<') depth++;
            if (depth == 1 && type[i] is '<' or ',' or '>')
            {
                parts.Add(type.Substring(start, i - start));
                start = i + 1;
            }

            if (type[i] == '>') depth--;
        }

        return parts.Count == 0 ? [type] : parts;
    }
}
