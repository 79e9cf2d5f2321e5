// SPDX-License-Identifier: Apache-2.0
// Prints the subject of each PEM file among its arguments as Apache Kafka names a client by it, one line each, in UTF-8.
import java.io.FileInputStream;
import java.io.InputStream;
import java.io.PrintStream;
import java.nio.charset.StandardCharsets;
import java.security.cert.CertificateFactory;
import java.security.cert.X509Certificate;

public class Subjects {
  public static void main(String[] files) throws Exception {
    PrintStream output = new PrintStream(System.out, true, StandardCharsets.UTF_8);
    for (String file : files) {
      try (InputStream pem = new FileInputStream(file)) {
        X509Certificate certificate = (X509Certificate) CertificateFactory.getInstance("X.509").generateCertificate(pem);
        output.println(certificate.getSubjectX500Principal().getName());
      }
    }
  }
}
