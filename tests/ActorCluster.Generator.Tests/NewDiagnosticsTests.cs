using System.Globalization;
using System.Reflection;
using System.Xml.Linq;
using ActorCluster.Generator.Contracts;
using Microsoft.CodeAnalysis;

namespace ActorCluster.Generator.Tests;

/// <summary>A diagnostic that is newer than release 0.4.0 must not fail a build, even one that treats warnings as errors.</summary>
public sealed class NewDiagnosticsTests
{
    [Fact]
    public void Every_new_diagnostic_is_a_warning_that_the_package_adds_to_WarningsNotAsErrors()
    {
        var targets = Directory.GetDirectories(Path.Combine(SourceTree.Root, "src"))
            .Select(project => Path.Combine(project, "build")).Where(Directory.Exists)
            .SelectMany(Directory.GetFiles).SelectMany(file => XDocument.Load(file).Descendants()).ToList();
        var ofBuild = targets.Where(task => task.Name == "Warning" || task.Name == "Error")
            .Select(task => (Id: task.Attribute("Code")!.Value, IsError: task.Name == "Error"));
        var ofCompiler = typeof(ContractGenerator).Assembly.GetTypes()
            .SelectMany(type => type.GetFields(BindingFlags.Static | BindingFlags.Public | BindingFlags.NonPublic))
            .Where(field => field.FieldType == typeof(DiagnosticDescriptor))
            .Select(field => (DiagnosticDescriptor)field.GetValue(null)!)
            .Select(rule => (rule.Id, IsError: rule.DefaultSeverity == DiagnosticSeverity.Error));
        var added = ofCompiler.Concat(ofBuild).Where(rule => IsNew(rule.Id)).ToList();

        Assert.Contains(("ACTOR061", false), added);
        Assert.Contains(("ACTOR068", false), added);
        Assert.DoesNotContain(added, rule => rule.IsError);
        var listed = targets.Single(property => property.Name == "_ActorClusterNewWarnings").Value.Split(';');
        Assert.Empty(added.Select(rule => rule.Id).Except(listed));
    }

    static bool IsNew(string id) => int.Parse(id["ACTOR".Length..], CultureInfo.InvariantCulture) is not (<= 17 or 30 or 40 or (>= 50 and <= 60));
}
