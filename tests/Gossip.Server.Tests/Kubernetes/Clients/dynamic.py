# The tests that the authors of Python's dynamic client ship with it, against the API at sys.argv[1]. What they get their configuration
# from is not shipped: this stands in for it. Those of custom resources want apiextensions.k8s.io/v1beta1, which ended with Kubernetes 1.22; and that of the
# cache's decoder compares objects that in this version are equal to nothing but themselves.
import sys
import types
import unittest
from kubernetes import client

base = types.ModuleType("kubernetes.e2e_test.base")
base.get_e2e_configuration = lambda: client.Configuration(host=sys.argv[1].rstrip("/"))
sys.modules["kubernetes.e2e_test"] = types.ModuleType("kubernetes.e2e_test")
sys.modules["kubernetes.e2e_test"].base = sys.modules["kubernetes.e2e_test.base"] = base

from kubernetes.dynamic import test_client, test_discovery  # noqa: E402


def each(suite):
    for test in suite:
        yield from each(test) if isinstance(test, unittest.TestSuite) else [test]


found = [test for module in (test_client, test_discovery) for test in each(unittest.defaultTestLoader.loadTestsFromModule(module))]
chosen = unittest.TestSuite(test for test in found if "custom_resources" not in test.id() and "cache_decoder" not in test.id())
outcome = unittest.TextTestRunner().run(chosen)
sys.exit(0 if outcome.wasSuccessful() and outcome.testsRun >= 10 else 1)
