using System.Globalization;
using System.Text.Json;
using ActorCluster.Grains.Turns;
using ActorCluster.Serialization;

namespace ActorCluster.Grains.Features.Transfer;

/// <summary>Translates grain references, which Orleans stores as <c>{"Id":{"Type":"cart","Key":"FF"}}</c>, to <c>kind/identity</c>.</summary>
sealed class OrleansReferences(GrainKinds kinds, Action<string> warn)
{
    readonly Dictionary<(Type Contract, string GrainType), string> _kinds = [];

    /// <exception cref="InvalidDataException">The reference is malformed, or it could mean several grains.</exception>
    public string Translate(JsonElement json, Type contract)
    {
        json.TryGetProperty("Id", out var id);
        if ((OrleansJson.TextOf(id, "Type"), OrleansJson.TextOf(id, "Key")) is not ({ } grainType, { } key))
            throw Invalid(contract, "has no Id.Type and Id.Key; expected the format of Orleans 7 or later");
        if (!_kinds.TryGetValue((contract, grainType), out var kind)) _kinds[(contract, grainType)] = kind = KindOf(contract, grainType);
        return $"{kind}/{IdentityOf(contract, kinds.ClassOf(kind), key)}";
    }

    /// <summary>Orleans writes an integer key in hexadecimal, and every other key as its identity is here.</summary>
    static string IdentityOf(Type contract, Type? grain, string key)
    {
        var isInteger = HasIntegerKey(contract) ?? HasIntegerKey(grain);
        var digits = key.Split('+')[0];
        var asInteger = long.TryParse(digits, NumberStyles.AllowHexSpecifier, CultureInfo.InvariantCulture, out var number)
            && (isInteger == true || digits == number.ToString("X", CultureInfo.InvariantCulture))
                ? number.ToString(CultureInfo.InvariantCulture) + key[digits.Length..]
                : null;
        if (isInteger == true) return asInteger ?? throw Invalid(contract, $"has the key '{key}', which is not an integer");
        return isInteger == false || asInteger is null || asInteger == key ? key : throw Invalid(
            contract, $"has the key '{key}', which may mean {asInteger}; derive the interface from IGrainWithIntegerKey or IGrainWithStringKey");
    }

    /// <summary>Returns null if the type declares neither integer nor string keys, or both.</summary>
    static bool? HasIntegerKey(Type? type)
    {
        var isInteger = typeof(IGrainWithIntegerKey).IsAssignableFrom(type) || typeof(IGrainWithIntegerCompoundKey).IsAssignableFrom(type);
        return isInteger == typeof(IGrainWithStringKey).IsAssignableFrom(type) ? null : isInteger;
    }

    static InvalidDataException Invalid(Type contract, string reason) => new($"a reference to {TypeNames.Display(contract)} {reason}");

    string KindOf(Type contract, string grainType)
    {
        var own = GrainInterfaceAttribute.Of(contract)?.Kind ?? throw Invalid(contract, "has no generated class");
        var hosted = kinds.Names.Where(kind => contract.IsAssignableFrom(kinds.ClassOf(kind))).ToList();
        if (hosted.Count == 0)
        {
            warn($"this node has no class for {TypeNames.Display(contract)}, so references to '{grainType}' get the kind '{own}'");
            return own;
        }

        if (hosted is [var only])
        {
            // Callers address a class with several interfaces by the kind of each interface.
            var interfaces = GrainKindName.InterfacesOf(kinds.ClassOf(only)!).ToList();
            return interfaces.Count > 1 && interfaces.Exists(one => one.Contract == contract) && !kinds.Contains(own) ? own : only;
        }

        if (hosted.Contains(grainType)) return grainType;
        // Orleans names a grain type after its class, in lowercase and without the suffix.
        string[] classNames = [grainType, $"{grainType}Grain"];
        var named = hosted.FindAll(kind => classNames.Contains(kinds.ClassOf(kind)!.Name, StringComparer.OrdinalIgnoreCase));
        if (named is [var found]) return found;
        return named.Contains(own) ? own : throw Invalid(
            contract, $"has the grain type '{grainType}'; give that name to the kind or the class of one of {string.Join(", ", hosted)}");
    }
}
